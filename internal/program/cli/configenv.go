package cli

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/base/table"
	"dedupledger/internal/config"
)

// variable is one line of `dedup config env`.
type variable struct {
	Name     string  `json:"name"`
	Key      string  `json:"key,omitempty"`
	Default  string  `json:"default"` // lists a,b
	Set      bool    `json:"set"`
	Value    *string `json:"value,omitempty"` // nil if unset or secret
	Required bool    `json:"required,omitempty"`
	Later    bool    `json:"later,omitempty"` // released; marks a setting without an implementation, and there is none now
}

func newConfigEnv(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "env",
		Short: "list the environment variables with their defaults and values",
		Long: "Lists each setting's environment variable, default and current value. Variables override the\n" +
			"configuration file, which this command does not read. Secrets are masked.",
		Example: "  dedup config env -o json",
		Args:    arguments(cobra.NoArgs),
		RunE: func(*cobra.Command, []string) error {
			all := []variable{p.variable(config.Key{Env: "DEDUP_CONFIG"})}
			for _, k := range config.Keys() {
				all = append(all, p.variable(k))
			}
			return p.print(all, func(w io.Writer) error { return printVariables(w, all) })
		},
	}
}

func (p *program) variable(k config.Key) variable {
	v := variable{Name: k.Env, Key: k.Path, Default: k.Default.Text, Required: k.Required}
	if k.Default.Shape == setting.List {
		v.Default = strings.Join(k.Default.Items, ",") // no map has a default
	}
	value, set := p.lookup(k.Env)
	if v.Set = set; set && !k.Secret {
		v.Value = &value
	}
	return v
}

func printVariables(w io.Writer, all []variable) error {
	t := table.New(w, "variable", "default", "set to")
	for _, v := range all {
		standard, now := v.Default, ""
		if v.Required {
			standard = "must be set"
		}
		switch {
		case v.Value != nil:
			now = fmt.Sprintf("%q", *v.Value)
		case v.Set:
			now = "*** (not shown)"
		}
		t.Row(v.Name, standard, now)
	}
	return t.Flush()
}
