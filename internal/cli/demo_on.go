//go:build !nodemo

package cli

import (
	"context"
	"fmt"
	"os"

	"dedupledger/internal/demo"
)

func (p *program) runDemo(ctx context.Context, exit bool) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("finding this program's file: %w", err)
	}
	return demo.Run(ctx, demo.Options{
		Program: self, Environ: p.environ, Command: os.Args[0], Version: p.version, Exit: exit, Out: p.stdout,
		Progress: func(what string) {
			if !p.quiet {
				p.note("... %s", what)
			}
		},
	})
}
