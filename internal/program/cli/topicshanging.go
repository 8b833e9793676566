package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config/clients"
	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/admin"
)

func newTopicsHanging(p *program) *cobra.Command {
	var end bool
	var assume string
	c := &cobra.Command{
		Use:   "hanging",
		Short: "find and end the filter's hanging Kafka transactions",
		Long: "Finds transactions of the filter that are still open on an output topic or the group's offsets\n" +
			"although their coordinator has completed them. This happens when a broker stops while writing\n" +
			"transaction markers. read_committed consumers cannot read past such a transaction, and the filter\n" +
			"waits.\n\n" +
			"--end commits or aborts each one as its coordinator decided. Never use kafka-transactions.sh for\n" +
			"this: it can only abort, which loses committed records. The filter may keep running.\n\n" +
			"If Kafka no longer has a decision, the command looks for the commit in the ledger and prints\n" +
			"what to assume.\n\n" +
			"Exits with 1 if a hanging transaction remains. Needs kafka.brokers and kafka.group, and for a lost\n" +
			"decision postgres.url.",
		Example: "  dedup topics hanging -c /etc/dedup.yaml\n  dedup topics hanging --end -c /etc/dedup.yaml",
		Args:    noArguments,
		RunE: func(c *cobra.Command, _ []string) error {
			assumed, err := readAssumed(c, end, assume)
			if err != nil {
				return err
			}
			cfg, err := p.loadHub("kafka.brokers")
			if err != nil {
				return err
			}
			o := admin.HangingOptions{
				Group:  cfg.Kafka.Group,
				Client: append(clients.KafkaOptions(cfg.Kafka), kgo.ClientID("dedup-ledger-hanging")),
			}
			all, err := admin.FindHanging(c.Context(), o)
			if err != nil {
				return clients.ExplainKafka(cfg.Kafka, err)
			}
			report := hangingReport{Group: o.Group, Transactions: []hangingTransaction{}}
			var failed error
			for i := range all {
				var advice string
				if all[i].Decision == admin.Unknown {
					advice = adviseHanging(p.recordedOutcome(c.Context(), &all[i]))
				}
				t := hangingOf(&all[i])
				t.Advice = advice
				if end && failed == nil {
					if all[i].Decision == admin.Unknown {
						all[i].Decision = assumed
					}
					failed = admin.EndHanging(c.Context(), o, &all[i])
					t.Ended = failed == nil
				}
				report.Transactions = append(report.Transactions, t)
			}
			if err := p.print(report, report.Print); err != nil {
				return err
			}
			if failed != nil {
				return clients.ExplainKafka(cfg.Kafka, failed)
			}
			if n := len(all); n > 0 && !end {
				return fmt.Errorf("hanging transactions: %d; end them with: dedup topics hanging --end", n)
			}
			return nil
		},
	}
	c.Flags().BoolVar(&end, "end", false, "write the missing transaction markers; needs ALTER on the cluster")
	c.Flags().StringVar(&assume, "assume", "", "with --end: the `DECISION` (committed or aborted) to use if Kafka no longer has it")
	return c
}

// recordedOutcome connects to PostgreSQL only when it is needed, so that the command works
// without it otherwise.
func (p *program) recordedOutcome(ctx context.Context, t *admin.Transaction) (admin.Decision, error) {
	cfg, err := p.loadHub("kafka.brokers", "postgres.url")
	if err != nil {
		return admin.Unknown, err
	}
	stores, end, err := app.OpenSettle(ctx, cfg, p.logger(cfg))
	if err != nil {
		return admin.Unknown, err
	}
	defer end()
	return stores.RecordedOutcome(ctx, t)
}

// adviseHanging leaves the decision to the operator. It cannot be undone, and the ledger is no
// proof: after an abort, a later transaction may have committed the same records.
func adviseHanging(recorded admin.Decision, err error) string {
	const lost = "Kafka no longer has the decision"
	switch {
	case err != nil:
		return fmt.Sprintf("%s, and the ledger could not be compared: %v", lost, err)
	case recorded == admin.Committed:
		return lost + ", but the filter has recorded the commit. Run: dedup topics hanging --end --assume committed"
	case recorded == admin.Aborted:
		return lost + ", and the filter has recorded no commit. Run: dedup topics hanging --end --assume aborted"
	default:
		return lost + ", and the ledger cannot tell. See docs/operator/rare-cases.md#hanging"
	}
}

func readAssumed(c *cobra.Command, end bool, text string) (admin.Decision, error) {
	switch {
	case text != "" && !end:
		return admin.Unknown, usage(c, errors.New("--assume requires --end"))
	case text == "":
		return admin.Unknown, nil
	case text == admin.Committed.String():
		return admin.Committed, nil
	case text == admin.Aborted.String():
		return admin.Aborted, nil
	default:
		return admin.Unknown, usage(c, fmt.Errorf("--assume %q: write %s or %s", text, admin.Committed, admin.Aborted))
	}
}

// hangingReport is the result of `dedup topics hanging`.
type hangingReport struct {
	Group        string               `json:"group"`
	Transactions []hangingTransaction `json:"transactions"`
}

type hangingTransaction struct {
	ID       string                `json:"transactionalId"`
	Producer int64                 `json:"producerId"`
	Epoch    int16                 `json:"producerEpoch"`
	Decision string                `json:"decision"`
	Ended    bool                  `json:"ended"`
	Places   []admin.OpenPartition `json:"places"`
	Advice   string                `json:"advice,omitempty"`
}

func hangingOf(t *admin.Transaction) hangingTransaction {
	return hangingTransaction{ID: t.ID, Producer: t.Producer, Epoch: t.Epoch, Decision: t.Decision.String(), Places: t.Places}
}

// Print writes one line per transaction and one per affected partition.
func (r hangingReport) Print(w io.Writer) error {
	var b strings.Builder
	if len(r.Transactions) == 0 {
		fmt.Fprintf(&b, "no transaction of group %s hangs\n", r.Group)
	}
	for _, t := range r.Transactions {
		state := "hangs"
		if t.Ended {
			state = "ended"
		}
		fmt.Fprintf(&b, "%s  %s, producer %d, epoch %d: decided %s\n", state, t.ID, t.Producer, t.Epoch, t.Decision)
		for _, at := range t.Places {
			fmt.Fprintf(&b, "       %s/%d from offset %d\n", at.Topic, at.Partition, at.From)
		}
		if t.Advice != "" {
			fmt.Fprintf(&b, "       %s\n", t.Advice)
		}
	}
	if _, err := io.WriteString(w, b.String()); err != nil {
		return fmt.Errorf("printing the report: %w", err)
	}
	return nil
}
