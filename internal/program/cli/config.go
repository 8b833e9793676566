package cli

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/internal/config"
	"dedupledger/internal/program/app"
)

func newConfig(p *program) *cobra.Command {
	c := &cobra.Command{
		Use:   "config check|show|flow|env|activate",
		Short: "check, show or activate the configuration",
		Long: "Reads the configuration file and the environment like every other command. Only flow and activate\n" +
			"connect to a service. Only check and activate fail if a required setting is missing.",
		Example:     "  dedup config show -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underRun, opens: opensNone},
		Args:        noArguments,
		RunE:        needsCommand,

		DisableFlagsInUseLine: true,
	}
	c.AddCommand(newConfigCheck(p), newConfigShow(p), newConfigFlow(p), newConfigEnv(p), newConfigActivate(p))
	return c
}

// checked is the result of `dedup config check`.
type checked struct {
	File      string   `json:"file,omitempty"`
	Variables []string `json:"variables"` // environment variables in use
	Rules     int      `json:"rules"`     // without the built-in rules
	Builtin   bool     `json:"builtinRules"`

	Topics []config.TopicLine `json:"topics"`
}

func newConfigCheck(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "check",
		Short: "validate the configuration file and the environment",
		Long: "Runs the checks that `dedup run` makes before it connects, including those of files named by *_file\n" +
			"settings. Prints ok, and for each topic where its ID is, whose IDs are compared and its clean topic.\n" +
			"Or it exits with 2 and prints one line per problem to stderr: file, line, setting, value and what is\n" +
			"allowed. Connects to no service.",
		Example: "  dedup config check -c /etc/dedup.yaml",
		Args:    arguments(cobra.NoArgs),
		RunE: func(*cobra.Command, []string) error {
			c, err := p.load(config.ForRun)
			if err != nil {
				return err
			}
			set, err := c.Rules()
			if err != nil {
				return err
			}
			for _, w := range set.Unreachable() {
				p.note("warning: %s", w.Error())
			}

			found := checked{File: p.file(), Variables: []string{}, Rules: len(c.Flows), Builtin: c.BuiltinRules}
			found.Topics = c.TopicLines(set)
			for _, k := range config.Keys() {
				if _, set := p.lookup(k.Env); set {
					found.Variables = append(found.Variables, k.Env)
				}
			}
			return p.print(found, found.print)
		},
	}
}

func (c checked) print(w io.Writer) error {
	file := "no file"
	if c.File != "" {
		file = c.File
	}
	variables := "no variables"
	if len(c.Variables) > 0 {
		variables = strings.Join(c.Variables, ", ")
	}

	var text strings.Builder
	fmt.Fprintf(&text, "ok: %s; from the environment: %s; custom rules: %d\n", file, variables, c.Rules)
	for _, line := range c.Topics {
		fmt.Fprintf(&text, "  %s\n", line.String())
	}
	_, err := io.WriteString(w, text.String())
	return err
}

func newConfigShow(p *program) *cobra.Command {
	defaults := false
	c := &cobra.Command{
		Use:   "show",
		Short: "print the effective configuration and the source of each value",
		Long: "Prints the effective configuration as loadable YAML. A comment after each value gives its source:\n" +
			"the default, a file and line, or an environment variable. Passwords are omitted.",
		Example: "  dedup config show -c /etc/dedup.yaml\n  dedup config show --defaults > dedup.yaml",
		Args:    arguments(cobra.NoArgs),
		RunE: func(*cobra.Command, []string) error {
			if defaults {
				return p.print(keysOf(config.Keys()), config.WriteDefaults)
			}
			e, err := p.explain()
			if err != nil {
				return err
			}
			return p.print(shownOf(e), e.WriteYAML)
		},
	}
	c.Flags().BoolVar(&defaults, "defaults", false, "print every setting with its default and description instead")
	return c
}

// explainFlows is explain for a question about a flow.
func (p *program) explainFlows() (*config.Effective, error) {
	e, err := p.explain()
	if err != nil {
		return nil, err
	}
	if err := app.ResolvePreset(context.Background(), e.Config); err != nil {
		return nil, err
	}
	e.Set, err = e.Config.Rules()
	return e, err
}

// explain loads the configuration for display, requiring no setting.
func (p *program) explain() (*config.Effective, error) {
	p.selectLocalFile()
	e, warnings, err := config.Explain(p.file(), p.environ)
	for _, w := range warnings {
		p.note("warning: %s", w)
	}
	return e, err
}
