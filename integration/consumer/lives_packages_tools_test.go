//go:build tools

package consumer

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/compat/released"
	"dedupledger/internal/dev/rig"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/split"
)

// dossier is a document with its attachment. The ZIP of a part is not compressed, so both can be found in it.
type dossier struct {
	document, attachment string
	files                []string // its names and contents in a package
	afterMove            bool
}

// packageLife sends packages to a hub, and keeps what its consumer gets.
type packageLife struct {
	*batchHub
	random   *rand.Rand
	moved    bool
	dossiers []*dossier
	packages [][]*dossier
	sent     int
	clean    []string
}

// drawDossier takes turns with the kinds of documents, and with the layouts that key version 7 did not pair.
func (l *packageLife) drawDossier(t *testing.T) *dossier {
	t.Helper()
	n := len(l.dossiers)
	id := fmt.Sprint("D", 100+n)
	d := &dossier{attachment: fmt.Sprintf("order;hours\n%s;8\n", id), afterMove: l.moved}

	switch n % 3 {
	case 0:
		d.document = invoiceNumber(100 + n)
	case 1:
		l.deliver(t, string(timedOrder(id, 9, 20, 1)))
		d.document = string(timedOrder(id, 5, 30, 2))
	case 2:
		d.document = fmt.Sprintf("PICKS;%s\nyarn;12\n", id)
	}

	switch n % 4 {
	case 0:
		d.files = []string{id + "/document", d.document, id + "/hours.csv", d.attachment}
	case 1:
		d.files = []string{id + ".zip", testwrap.NamedZIP(1, "document", d.document, "hours.csv", d.attachment)}
	case 2:
		d.files = []string{id + ".eml", testwrap.Mail(n, "Attached.", d.document, d.attachment)}
	case 3: // the name also fits the folder's other document
		d.files = []string{id + "/a-1.dat", d.document, id + "/a-1.csv", d.attachment, id + "/a.xml", invoiceNumber(500 + n)}
	}

	l.dossiers = append(l.dossiers, d)
	return d
}

// deliver sends files, and returns the outputs of all their parts.
func (l *packageLife) deliver(t *testing.T, files ...string) (outputs []*kgo.Record) {
	t.Helper()
	for _, file := range files {
		l.sent++
		rec := transmission{"sftp", l.sent, file}.record()
		rec.Topic = l.intake
		require.NoError(t, l.kafka.ProduceSync(t.Context(), rec).FirstErr())
	}

	seen := map[string]bool{}
	for parts := 0; len(seen) < len(files) || len(outputs) < parts; {
		out := l.next(t, 1)[0]
		outputs = append(outputs, out)
		if origin := headerText(out, split.HeaderOrigin); !seen[origin] {
			seen[origin] = true
			_, n := split.PositionOf(func(name string, _ int) ([]byte, bool) { return []byte(headerText(out, name)), true })
			parts += max(n, 1)
		}
		if out.Topic == l.id.Clean("edi") {
			l.clean = append(l.clean, string(out.Value))
		}
	}
	return outputs
}

// round sends a new package, one with a new and a known dossier, and all earlier ones again.
func (l *packageLife) round(t *testing.T) {
	t.Helper()
	fresh := []*dossier{l.drawDossier(t), l.drawDossier(t), l.drawDossier(t), l.drawDossier(t), l.drawDossier(t)}
	known := l.dossiers[l.random.IntN(len(l.dossiers))]
	l.packages = append(l.packages, fresh, []*dossier{known, l.drawDossier(t)})

	for _, dossiers := range l.packages {
		var files []string
		for _, i := range l.random.Perm(len(dossiers)) {
			files = append(files, dossiers[i].files...)
		}

		for _, out := range l.deliver(t, testwrap.NamedZIP(l.sent, files...)) {
			require.NotEqual(t, l.id.DeadLetter(), out.Topic)
			require.NotContains(t, headerText(out, "dedup-reason"), "hash.", "a needless review of %q", out.Value)
		}
	}
}

// deliveriesOf returns the records in clean that hold a file.
func (l *packageLife) deliveriesOf(file string) []string {
	return slices.DeleteFunc(slices.Clone(l.clean), func(value string) bool { return !strings.Contains(value, file) })
}

func TestEachAttachmentArrivesOnceWhileAHubMovesFromKeyVersion7(t *testing.T) {
	t.Parallel()
	h, upgrade := splittingHubOf(t, released.V090, rig.Settings{"document_types": "[{name: picks, starts_with: 'PICKS;', class: once}]"})
	l := &packageLife{batchHub: h, random: rand.New(rand.NewPCG(*firstSeed, 8))}
	const line = "$$ADD ID=TARN0001 BID='NWFACH12345678'\n"
	payrolls := []string{
		testwrap.NACHA(1, 5), line + testwrap.NACHA(2, 6), testwrap.ZIP(1, invoiceNumber(1), line+testwrap.NACHA(3, 7)),
		testwrap.ZIP(1, line+testwrap.NACHA(4, 8), line+testwrap.NACHA(5, 9)),
	}

	l.round(t)
	l.round(t)
	require.Equal(t, []string{"NEW", "NEW", "NEW", "NEW"}, statusesOf(l.deliver(t, payrolls...)))
	upgrade()
	l.moved = true
	l.round(t)
	l.round(t)

	for _, d := range l.dossiers {
		require.Len(t, l.deliveriesOf(d.document), 1, d.document)
		require.Len(t, l.deliveriesOf(d.attachment), 1, d.attachment)
		require.Equal(t, d.afterMove, strings.Contains(l.deliveriesOf(d.document)[0], d.attachment), d.attachment)
	}

	t.Log("the NACHA files of version 7 are still held, also if they are generated again")
	for i, out := range l.deliver(t, append(payrolls, testwrap.NACHA(11, 5))...) {
		require.Equal(t, h.id.Duplicates(), out.Topic, i)
	}

	t.Log("what only version 8 notices")
	first := testwrap.NACHA(20, 12)
	renumbered := strings.ReplaceAll(testwrap.NACHA(21, 12), "0000001\n", "0000413\n")
	outputs := l.deliver(t, first, line+first, renumbered, strings.Replace(first, "41001", "77002", 1), testwrap.NACHA(22, 19))
	require.Equal(t, []string{"NEW", "SEEN", "DRIFT", "DRIFT", "NEW"}, statusesOf(outputs))
}

// statusesOf returns the verdicts in the order of their raw offsets.
func statusesOf(outputs []*kgo.Record) (statuses []string) {
	slices.SortFunc(outputs, func(a, b *kgo.Record) int { return int(rawOf(a).Offset - rawOf(b).Offset) })
	for _, out := range outputs {
		statuses = append(statuses, headerText(out, "dedup-status"))
	}
	return statuses
}
