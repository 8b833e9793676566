package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/internal/config/rollout"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/app"
)

func newConfigActivate(p *program) *cobra.Command {
	o := rollout.ActivateOptions{Say: p.note}
	var accept []string
	c := &cobra.Command{
		Use:   "activate",
		Short: "activate this configuration's rules [S]",
		Long: "The ledger stores the flows, types and entries of topics.ids that all processes use. A process whose\n" +
			"file differs warns, and uses the stored ones. So an edit takes effect only through this command, and\n" +
			"a restart never undoes it: to go back, activate the earlier file.\n\n" +
			"It first prints how many live keys the new rules will not find. For one window the filter looks those\n" +
			"up under the replaced rules, so a resend with the same payload stays SEEN. Running processes follow.\n" +
			"The command says if a change needs a restart.\n\n" +
			"It checks each new or changed entry of topics.ids against the topic's latest records, and refuses one\n" +
			"that would lose or double messages. It also refuses to remove a filtered topic's entry, to change its\n" +
			"tenant or flow, and to join or part clean topics. --dry-run then exits with 1 too; --accept overrules.\n" +
			"Afterwards it creates the missing outputs of the listed topics that exist, and raises the retention of\n" +
			"clean to a longer window. If it cannot raise that, it activates nothing.\n\n" +
			"The change is recorded in dedup_action, and repeating it has no effect.\n\n" +
			"A replaced content key holds back no record that its new key tells apart, so earlier resends can\n" +
			"pass. --wrong-keys says the same of other replaced keys, also after their activation. Their topics\n" +
			"then wait until the open items of those keys are decided; the command prints the release that sends them.\n\n" +
			"It refuses a topic that another installation has filtered into the same clean topic.\n\n" +
			"It also moves a ledger to the latest key version, unless you give --keep-key-version. It stops at\n" +
			"version 9 and exits with 1 if batches have bypassed the split stage in the last 7 days, unless you\n" +
			"give --force.\n\n" +
			"Needs postgres.url and all the rules. With kafka.brokers it also writes the receipt that keeps the\n" +
			"activation across a restore of PostgreSQL; otherwise a running filter does.",
		Example: "  dedup config activate --dry-run -c /etc/dedup.yaml\n  dedup config activate --reason 'as4 flow gets invoice keys' -c /etc/dedup.yaml\n" +
			"  dedup config activate --wrong-keys default:orders --reason 'the customer ID is no event ID'",
		Args: arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) (err error) {
			if len(o.Reason) > longReason {
				return usage(c, fmt.Errorf("--reason has %d bytes: write at most %d", len(o.Reason), longReason))
			}
			if _, err := rules.MatchScopes(o.WrongKeys...); err != nil {
				return usage(c, fmt.Errorf("--wrong-keys %w", err))
			}
			if strings.TrimSpace(o.Reason) == "" {
				o.Reason = "dedup config activate"
			}
			if o.Config, err = p.loadHub("postgres.url"); err != nil {
				return err
			}
			if o.Actor, err = p.actor(); err != nil {
				return err
			}
			var unchecked string
			if !o.DryRun && len(o.Config.Kafka.Brokers) > 0 {
				unchecked = app.RepeatLostDecisions(c.Context(), o.Config, p.logger(o.Config))
			}
			if err := app.NewGuard(accept, p.note).Check(c.Context(), o.Config); err != nil {
				return fmt.Errorf("nothing was activated: %w", err)
			}
			outputs := &cleanOutputs{p: p, cfg: o.Config}
			o.KeepClean = outputs.checkWindows
			if err := (app.WriterCheck{Note: p.note, DryRun: o.DryRun}).Run(c.Context(), o.Config); err != nil {
				return fmt.Errorf("nothing was activated: %w", err)
			}
			if !o.DryRun {
				if err := p.answerIDChecks(c.Context(), o.Config, accept); err != nil {
					return fmt.Errorf("nothing was activated: %w", err)
				}
			}
			done, err := app.Activate(c.Context(), o)
			if err != nil {
				return err
			}
			p.warnUnprotected(unchecked)
			if done.Activated {
				defer p.warnUnprotected(app.ProtectDecisions(c.Context(), o.Config, p.logger(o.Config)))
			}
			if err := p.print(done, done.Print); err != nil || o.DryRun {
				return errors.Join(err, done.Unfinished())
			}
			return errors.Join(outputs.prepare(c.Context()), done.Unfinished())
		},
	}
	c.Flags().StringVar(&o.Reason, "reason", "", "`WHY` you are doing this; recorded in dedup_action")
	c.Flags().StringArrayVar(&o.WrongKeys, "wrong-keys", nil, "declare the replaced keys of a topic, or of a tenant:flow `GLOB`, wrong, so that they hold back no distinct record; repeatable")
	c.Flags().BoolVar(&o.Force, "force", false, "activate even if duplicates can pass: beyond 8 replaced sets of rules for the same match and key; also move to key version 10 while batches are written to raw")
	c.Flags().BoolVar(&o.KeepVersion, "keep-key-version", false, "leave the ledger on its key version")
	addAccept(c, &accept)
	c.Flags().BoolVar(&o.DryRun, "dry-run", false, "show what would be done, change nothing")
	return c
}
