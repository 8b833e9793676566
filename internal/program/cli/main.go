// Package cli implements the commands of dedup, one file per command.
package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// Main runs the command named by the process's arguments and returns its exit
// code. The first SIGINT or SIGTERM cancels the command; a second one kills the
// process.
func Main(version string) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop)
	return execute(ctx, &program{
		version: withCommit(version, buildInfo()), args: os.Args[1:], environ: os.Environ(), stdin: os.Stdin, stdout: os.Stdout, stderr: os.Stderr,
	})
}
