package cli

import (
	"errors"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// refuseRepeats lets each of the flags be given once. Otherwise --type INVOIC --type ORDERS would
// select only the orders, and succeed.
func refuseRepeats(c *cobra.Command, names ...string) {
	for _, name := range names {
		flag := c.Flags().Lookup(name)
		flag.Value = &onceValue{Value: flag.Value}
	}
}

type onceValue struct {
	pflag.Value
	set bool
}

// Set implements pflag.Value.
func (v *onceValue) Set(text string) error {
	if v.set && text != v.String() {
		return errors.New("it takes one value; run the command once for each")
	}
	v.set = true
	return v.Value.Set(text)
}
