package cli

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"dedupledger/internal/explain"
	"dedupledger/internal/rules"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

func newConfigFlow(p *program) *cobra.Command {
	key := ""
	c := &cobra.Command{
		Use:   "flow [flags] TENANT:FLOW",
		Short: "which rule gives each setting of a flow",
		Long: "Prints each setting of a flow with its value and the rule it comes from, by file and line. For each\n" +
			"setting the first rule that fits and sets it wins; a rule with `key` fits some keys only, so there\n" +
			"may be several lines of a setting, in order. With --key there is one each, for that key.",
		Example: "  dedup config flow acme:as2 -c /etc/dedup.yaml\n" +
			"  dedup config flow acme:as2 --key 'edifact:4098765000014:14/4012345000023:14/77001'",
		Args: arguments(oneFlow),
		RunE: func(c *cobra.Command, args []string) error {
			asked := ""
			if c.Flags().Changed("key") {
				canonical, code := msgkey.Explicit([]byte(key))
				if code != "" {
					return usage(c, fmt.Errorf("--key %q: no key (%s)", key, code))
				}
				asked = canonical
			}
			e, err := p.explain()
			if err != nil {
				return err
			}
			flow, known := explain.OfFlow(e.Set, args[0], asked)
			if !known {
				return fmt.Errorf("%s: no rule speaks of this flow and builtin_rules is false: its records are INVALID %s", args[0], rules.FlowUnknown)
			}
			return p.print(flow, func(w io.Writer) error { return printFlow(w, &flow) })
		},
	}
	c.Flags().StringVar(&key, "key", "", "a dedup `KEY`, without the date of with_date; what is no key of a known form counts as hdr:KEY")
	return c
}

func oneFlow(_ *cobra.Command, args []string) error {
	if len(args) != 1 {
		return fmt.Errorf("%d flows: name one TENANT:FLOW", len(args))
	}
	if _, err := topics.ParseScope(args[0]); err != nil {
		return fmt.Errorf("%q: write TENANT:FLOW, each 1 to 40 of letters, digits, . _ -", args[0])
	}
	return nil
}

func printFlow(w io.Writer, f *explain.Flow) error {
	head := f.Scope
	if f.Key != "" {
		head += ", key " + f.Key
	}
	_, _ = fmt.Fprintf(w, "%s: keys are unique in ledger scope %s\n\n", head, f.LedgerScope) // Flush has the error
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(t, "setting\tvalue\tfor keys\tfrom\trule") // likewise
	for _, s := range f.Settings {
		_, _ = fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\n", s.Name, valueText(s.Value), s.Keys, s.From, ruleText(&s))
	}
	return t.Flush()
}

// ruleText names the rule: its place in flows, and what it matches.
func ruleText(s *explain.Setting) string {
	return strings.TrimSpace(s.Rule + " " + s.Match)
}

func valueText(value any) string {
	text, isText := value.(string)
	if items, isList := value.([]string); isList {
		text = strings.Join(items, ", ")
	} else if !isText {
		text = fmt.Sprint(value)
	}
	if text == "" {
		return "none"
	}
	return text
}
