// Command compat compares the module in the current directory with the
// releases and exits with 1 if it finds a breaking change.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"

	"dedupledger/internal/dev/compat"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := compat.Check(ctx, ".", os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "compat:", err)
		os.Exit(1)
	}
}
