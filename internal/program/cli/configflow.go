package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/base/table"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/app"
	"dedupledger/topics"
)

func newConfigFlow(p *program) *cobra.Command {
	var key, topic string
	c := &cobra.Command{
		Use:   "flow [flags] TENANT:FLOW",
		Short: "show a flow's settings and the rule that sets each",
		Long: "Prints each setting of a flow with its value and the file and line of its rule. The first matching\n" +
			"rule that sets a value wins. A rule with `key` matches only some keys, so a setting can have several\n" +
			"lines, in order of precedence. With --key each setting has one line.\n\n" +
			"With postgres.url it shows the active rules, and warns if the file differs from them.",
		Example: "  dedup config flow acme:as2 -c /etc/dedup.yaml\n" +
			"  dedup config flow acme:as2 --key 'edifact:4098765000014:14/4012345000023:14/77001'",
		Args: arguments(oneFlow),
		RunE: func(c *cobra.Command, args []string) error {
			asked := ""
			if c.Flags().Changed("key") {
				canonical, code := msgkey.CurrentVersion().FullExplicit([]byte(key))
				if code != "" {
					return usage(c, fmt.Errorf("--key %q: invalid key (%s)", key, code))
				}
				if asked = canonical; len(key) > msgkey.MaxKey && msgkey.Extractable(key) {
					asked = key // a full key, as globs see it
				}
			}
			e, err := p.explainFlows()
			if err != nil {
				return err
			}
			if warning, err := app.UseActiveRules(c.Context(), e.Config, e.Set); err != nil {
				p.note("warning: these are the configured rules; the active ones could not be read: %v", err)
			} else if warning != "" {
				p.note("warning: %s", warning)
			}
			topic, err := topicFlag(c, e.Config, topic)
			if err != nil {
				return err
			}
			if scope, _ := topics.ParseScope(args[0]); !c.Flags().Changed("topic") { // oneFlow has checked it
				topic = e.Set.TopicOfFlow(scope)
			}
			flow, known := explain.OfFlowOn(e.Set, topic, args[0], asked)
			if !known {
				return fmt.Errorf("%s: no rule matches this flow and builtin_rules is false: its records are INVALID %s", args[0], rules.FlowUnknown)
			}
			return p.print(flow, func(w io.Writer) error { return printFlow(w, &flow) })
		},
	}
	c.Flags().StringVar(&key, "key", "", "show the settings for this `KEY`, without its with_date suffix; an unknown format is read as hdr:KEY")
	c.Flags().StringVar(&topic, "topic", "", "show the settings on this raw `TOPIC`, with its entry in topics.ids (default: the one whose entry has this flow)")
	return c
}

func oneFlow(_ *cobra.Command, args []string) error {
	if len(args) != 1 {
		return fmt.Errorf("expected one TENANT:FLOW, got %d arguments", len(args))
	}
	if _, err := topics.ParseScope(args[0]); err != nil {
		return fmt.Errorf("%q: write TENANT:FLOW, each 1 to 40 of letters, digits, . _ -", args[0])
	}
	return nil
}

func printFlow(w io.Writer, f *client.Flow) error {
	head := f.Scope
	if f.Key != "" {
		head += ", key " + f.Key
	}
	_, _ = fmt.Fprintf(w, "%s: keys are unique in ledger scope %s\n\n", head, f.LedgerScope) // Flush has the error
	t := table.New(w, "setting", "value", "for keys", "from", "rule")
	for _, s := range f.Settings {
		t.Row(s.Name, valueText(s.Value), s.Keys, s.From, ruleText(&s))
	}
	return t.Flush()
}

// ruleText names a rule by its index in flows and its match glob.
func ruleText(s *client.FlowSetting) string {
	return strings.TrimSpace(s.Rule + " " + s.Match)
}

func valueText(value any) string {
	if items, isList := value.([]string); isList {
		value = strings.Join(items, ", ")
	}
	return cmp.Or(fmt.Sprint(value), "none")
}
