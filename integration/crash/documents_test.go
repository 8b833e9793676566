package crash

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const versionsShape = "a document with versions"

// channels are the flows that have the product's own rules: the preset, with splitting.
var channels = []string{"sftp", "oftp2"}

func newKeyer() (keyer, error) {
	set, err := rules.Preset{Hub: true, Channels: channels, Splits: true}.New(nil, true)
	return keyer{preset: rules.NewKeyer(set)}, err
}

// version is a copy of a numbered document, and what docs/engineer/when-a-document-comes-again.md says of it.
type version struct {
	change             bool // an ORDCHG
	quantity, envelope int
	verdict            ledger.Verdict
	reason             string
}

// versions are the copies of each document, in order.
var versions = []version{
	{false, 5, 1, ledger.New, ""},
	{false, 5, 2, ledger.Seen, ""},
	{true, 6, 3, ledger.Drift, ledger.ReasonCorrection},
	{true, 6, 4, ledger.Drift, ledger.ReasonRepeated},
	{false, 5, 1, ledger.Seen, ""},
	{false, 7, 5, ledger.Drift, "hash." + msgkey.HashDocument}, // undeclared, so it goes to review
	{true, 8, 6, ledger.Drift, ledger.ReasonCorrection},
	{false, 7, 7, ledger.Drift, ledger.ReasonRepeated},
	{true, 8, 8, ledger.Drift, ledger.ReasonRepeated},
	{false, 5, 9, ledger.Drift, ledger.ReasonReverted},
}

// nextVersions continues the lane's documents, so that crashes and restores fall between their
// copies. The partition changes only when no record waits, because the verdicts depend on the order.
func (l *lane) nextVersions(n int) (ms []message) {
	if l.books.missing() == 0 {
		l.documentsIn = l.part(l.number(partitions))
	}
	for range n {
		v, number := &versions[l.copies%len(versions)], fmt.Sprint(l.copies/len(versions))
		l.copies++
		order := invariants.Order
		if v.change {
			order = invariants.OrderChange
		}
		ms = append(ms, message{
			partition: l.documentsIn, scope: l.scope(channels[l.number(len(channels))]), key: invariants.DocumentKey(number), version: v,
			value: string(invariants.Renumbered(order("", number, v.quantity).Value, fmt.Sprint(v.envelope))),
		})
	}
	return ms
}

func (l *lane) scope(flow string) string { return fmt.Sprintf("lane%d:%s", l.n, flow) }

// audited are the scopes and ledger scopes whose counts and rows must equal the outputs.
func (l *lane) audited() []string {
	return append([]string{l.scope(channels[0]), l.scope(channels[1]), l.scope(ledger.SharedNamespace)}, l.scopes...)
}

// judgeVersion requires the verdict of the table, and that all copies of a document name one first version.
func (b *books) judgeVersion(r *kgo.Record, o *outcome, m *message, clean string) error {
	topic, first := "duplicates", topics.HeaderFirstID
	if m.version.verdict == ledger.New {
		topic, first = clean, topics.HeaderID
	} else if m.version.reason == ledger.ReasonCorrection {
		topic, first = clean, topics.HeaderVersionOf
	}
	if o.Verdict != m.version.verdict || o.Reason != m.version.reason || r.Topic != topic || o.Key != m.key || string(r.Value) != m.value {
		fault := "wrong"
		if r.Topic == clean && topic != clean {
			fault = "doubled: law 2"
		}
		return fmt.Errorf("%s: %s is %s %q of %s in %s, wanted %+v of %s", fault, o.of, o.Verdict, o.Reason, o.Key, r.Topic, *m.version, m.key)
	}
	id := invariants.Header(r, first)
	if earlier, named := b.firstIDs[m.key]; id == "" || named && id != earlier {
		return fmt.Errorf("wrong: %s has the %s %q, and another copy of %s has %q", o.of, first, id, m.key, earlier)
	}
	b.firstIDs[m.key] = id
	return nil
}
