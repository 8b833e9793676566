//go:build !nodemo

package cli

import (
	"context"
	"fmt"
	"os"

	"dedupledger/internal/program/command/files"
	"dedupledger/internal/program/demo"
)

func (p *program) runDemo(ctx context.Context, listing *files.Listing, lenient, exit bool) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("finding this program's file: %w", err)
	}
	bar := newStepBar(p)
	return demo.Run(ctx, demo.Options{
		Program: self, Environ: p.environ, Command: os.Args[0], Version: p.version, Exit: exit, Out: p.stdout,
		Files: listing, Lenient: lenient, Bar: bar.showIfSlow, ClearBar: bar.clear,
		Progress: func(what string) { p.progress("... %s", what) },
	})
}
