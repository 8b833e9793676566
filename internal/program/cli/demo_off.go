//go:build nodemo

package cli

import (
	"context"
	"errors"

	"dedupledger/internal/program/command/files"
)

func (*program) runDemo(context.Context, *files.Listing, bool, bool) error {
	return errors.New("this program was built with the nodemo tag: use the default build to run the demo")
}
