package intake

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// deliveries is a ledger that has delivered these payloads, under whatever key.
type deliveries struct {
	emptyLedger
	payloads []string
}

func (l deliveries) SamePayload(_ context.Context, regs []ledger.Lookup) (found []int, _ error) {
	for i := range regs {
		if slices.ContainsFunc(l.payloads, func(p string) bool { return sha256.Sum256([]byte(p)) == regs[i].PayloadSHA256 }) {
			found = append(found, i)
		}
	}
	return found, nil
}

// movedFromVersion7 returns the rules of a hub that has just moved.
func movedFromVersion7(t *testing.T) *rules.Set {
	t.Helper()
	set, err := rules.Preset{Hub: true, Splits: true}.New(nil, true)
	require.NoError(t, err)

	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	history := set.At(msgkey.Version7).KeyRules().ReplacedBy(set.KeyRules())
	history[0].Until = now.Add(time.Hour)
	require.NoError(t, set.Follow(set.KeyRules().WithHistory(history), now))
	return set
}

func TestADocumentKeepsTheFilesThatItWasDeliveredWith(t *testing.T) {
	t.Parallel()
	const (
		change         = "UNB+UNOC:3+A+B+261201:0815+7'UNH+1+ORDERS:D:96A:UN'BGM+220+7+5'UNT+3+1'UNZ+1+7'"
		drawing, hours = "part;width\n1;8\n", "day;hours\n1;8\n"
	)
	invoice := testwrap.Invoice(1, "A")
	rec := fileOf("acme:edi")
	rec.Headers = nil
	rec.Value = []byte(testwrap.NamedZIP(1, "7/change.edi", change, "7/drawing.csv", drawing, "1/invoice.xml", invoice, "1/hours.csv", hours))

	p := newPlanner(t, rules.Rule{}, nil)
	p.Rules = movedFromVersion7(t)
	partsAfter := func(delivered ...string) (parts []string) {
		p.Ledger = deliveries{payloads: delivered}
		f, err := p.Plan(t.Context(), rec, "intake/0/0")
		require.NoError(t, err)
		for part := range f.Records() {
			parts = append(parts, string(part.Value))
		}
		return parts
	}

	paired := partsAfter()
	require.Len(t, paired, 2)
	require.Equal(t, []string{change, invoice, drawing, hours}, partsAfter(change, invoice, drawing, hours))
	require.Equal(t, []string{paired[0], invoice, hours}, partsAfter(invoice), "the change is new")
	require.Equal(t, paired, partsAfter(invoice, paired[1]), "the invoice has come in both ways")
	require.Equal(t, []string{change, paired[1], drawing}, partsAfter(drawing, hours), "both documents were held")
}

func TestThePartsOfAMailThatIsFetchedTwiceHaveOneTransferID(t *testing.T) {
	t.Parallel()
	p := newPlanner(t, rules.Rule{}, emptyLedger{})
	p.Rules = movedFromVersion7(t)
	idOf := func(header, list string) string {
		mail := header + "\nContent-Type: multipart/mixed; boundary=b\n\n"
		for i, file := range []string{testwrap.Invoice(1, "A"), testwrap.Invoice(2, "B"), list} {
			mail += fmt.Sprintf("--b\nContent-Disposition: attachment; filename=%c.dat\n\n%s\n", 'x'+i, file)
		}
		rec := fileOf("acme:edi")
		rec.Value = []byte(mail + "--b--\n")

		f, err := p.Plan(t.Context(), rec, "intake/0/0")
		require.NoError(t, err)
		parts := slices.Collect(f.Records())
		require.Len(t, parts, 3)
		id, _ := topics.Last(parts[2].Headers, topics.HeaderTransferID)
		return string(id)
	}

	first := idOf("Message-ID: <1@a>", "a;1")
	require.NotEmpty(t, first)
	require.Equal(t, first, idOf("Received: by mx2\nMessage-ID: <1@a>", "a;1"))
	require.NotEqual(t, first, idOf("Message-ID: <2@a>", "a;1"))
	require.NotEqual(t, first, idOf("Message-ID: <1@a>", "a;2"))
	require.Empty(t, idOf("Subject: no ID", "a;1"))
}
