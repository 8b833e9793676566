//go:build nodemo

package cli

import (
	"context"
	"errors"
)

func (*program) runDemo(context.Context, bool) error {
	return errors.New("this program was built with the nodemo tag: use the default build to run the demo")
}
