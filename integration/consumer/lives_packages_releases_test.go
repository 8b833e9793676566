//go:build tools && releases

package consumer

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/released"
	"dedupledger/internal/dev/rig"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/split"
)

const bankLine = "$$ADD ID=TARN0001 BID='NWFACH12345678'\n"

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
func (l *packageLife) deliver(t *testing.T, files ...string) []*kgo.Record {
	t.Helper()
	for _, file := range files {
		l.sent++
		l.transmit(t, l.sent, file)
	}
	return l.outputsOf(t, len(files))
}

func (l *packageLife) transmit(t *testing.T, transportID int, file string) {
	t.Helper()
	rec := transmission{"sftp", transportID, file}.record()
	rec.Topic = l.intake
	require.NoError(t, l.kafka.ProduceSync(t.Context(), rec).FirstErr())
}

// outputsOf waits for all parts of the next files.
func (l *packageLife) outputsOf(t *testing.T, files int) (outputs []*kgo.Record) {
	t.Helper()
	seen := map[string]bool{}
	for parts := 0; len(seen) < files || len(outputs) < parts; {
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

// sendTimesheets sends a ZIP of two invoices, each in a folder with its timesheet. The result sends it
// again: as a retry, under a new transport ID, and only its nth folder. That returns the verdicts.
func (l *packageLife) sendTimesheets(t *testing.T) (resend func(n int) []string) {
	t.Helper()
	folders := [][]string{
		{"a/invoice.xml", invoiceNumber(901), "a/hours.csv", "day;hours\n901;8\n"},
		{"b/invoice.xml", invoiceNumber(902), "b/hours.csv", "day;hours\n902;8\n"},
	}
	file := testwrap.NamedZIP(1, slices.Concat(folders...)...)
	l.deliver(t, file)
	id := l.sent

	return func(n int) []string {
		l.transmit(t, id, file)
		retry := statusesOf(l.outputsOf(t, 1))
		require.Equal(t, []string{"SEEN", "SEEN", "SEEN", "SEEN"}, retry)

		others := l.deliver(t, file, testwrap.NamedZIP(1, folders[n]...))
		verdicts := statusesOf(others)
		require.Equal(t, []string{"SEEN", "SEEN", "DRIFT", "DRIFT", "DRIFT"}, verdicts)
		for _, out := range others {
			verdicts = append(verdicts, headerText(out, "dedup-reason"))
		}
		return verdicts
	}
}

func TestEachAttachmentArrivesOnceWhileAHubMovesFromKeyVersion7(t *testing.T) {
	t.Parallel()
	h, upgrade := splittingHubOf(t, released.V090, rig.Settings{"document_types": "[{name: picks, starts_with: 'PICKS;', class: once}]"})
	l := &packageLife{batchHub: h, random: rand.New(rand.NewPCG(*firstSeed, 8))}
	payrolls := []string{
		testwrap.NACHA(1, 5), bankLine + testwrap.NACHA(2, 6), testwrap.ZIP(1, invoiceNumber(1), bankLine+testwrap.NACHA(3, 7)),
		testwrap.ZIP(1, bankLine+testwrap.NACHA(4, 8), bankLine+testwrap.NACHA(5, 9)),
	}

	l.round(t)
	l.round(t)
	require.Equal(t, []string{"NEW", "NEW", "NEW", "NEW"}, statusesOf(l.deliver(t, payrolls...)))
	resendsOf := l.sendTimesheets(t)
	asVersion7 := resendsOf(0)
	upgrade()
	l.moved = true
	require.Equal(t, asVersion7, resendsOf(1), "the move changes nothing for a package from before")
	l.round(t)
	l.round(t)

	for _, d := range l.dossiers {
		require.Len(t, l.deliveriesOf(d.document), 1, d.document)
		require.Len(t, l.deliveriesOf(d.attachment), 1, d.attachment)
		require.Equal(t, d.afterMove, strings.Contains(l.deliveriesOf(d.document)[0], d.attachment), d.attachment)
	}

	l.resendPayrolls(t, payrolls)
	l.changePayroll(t)
}

// resendPayrolls sends copies of the NACHA files that key version 7 has delivered. The first was bare,
// and the second behind the bank's line.
func (l *packageLife) resendPayrolls(t *testing.T, payrolls []string) {
	t.Helper()
	t.Log("they are still held, also if they are generated again")
	for i, out := range l.deliver(t, append(payrolls, testwrap.NACHA(11, 5))...) {
		require.Equal(t, l.id.Duplicates(), out.Topic, i)
	}

	t.Log("also behind a bank's line, with which version 7 did not read them")
	bare := payrolls[0]
	outputs := l.deliver(t,
		bankLine+bare, testwrap.ZIP(2, bankLine+bare), bare+"$$END\n",
		bankLine+testwrap.NACHA(12, 5), testwrap.ZIP(3, bankLine+bare, "a;b\n"), bankLine+testwrap.NACHA(13, 26))
	require.Equal(t, []string{"SEEN", "SEEN", "SEEN", "DRIFT", "DRIFT", "NEW"}, statusesOf(outputs))

	t.Log("a file that was delivered behind the line is known without it after an import")
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "payroll.ach"), []byte(payrolls[1]), 0o600))
	l.run(t, "import", "--documents", dir, "--scope=acme:sftp", "--reason=history")
	require.Equal(t, []string{"SEEN"}, statusesOf(l.deliver(t, strings.TrimPrefix(payrolls[1], bankLine))))
}

// changePayroll shows what only key version 8 notices.
func (l *packageLife) changePayroll(t *testing.T) {
	t.Helper()
	first := testwrap.NACHA(20, 12)
	renumbered := strings.ReplaceAll(testwrap.NACHA(21, 12), "0000001\n", "0000413\n")
	outputs := l.deliver(t, first, bankLine+first, renumbered, strings.Replace(first, "41001", "77002", 1), testwrap.NACHA(22, 19))
	require.Equal(t, []string{"NEW", "SEEN", "DRIFT", "DRIFT", "NEW"}, statusesOf(outputs))

	raw := rawOf(outputs[3])
	address := fmt.Sprintf("%s/%d/%d", l.id.Raw("edi"), raw.Partition, raw.Offset)
	otherAccount := l.run(t, "explain", address, l.server())
	require.Regexp(t, `(?s)Call\s+the\s+partner.*all\s+its\s+payments`, otherAccount)
}

// statusesOf returns the verdicts in the order of their raw offsets.
func statusesOf(outputs []*kgo.Record) (statuses []string) {
	slices.SortFunc(outputs, func(a, b *kgo.Record) int { return int(rawOf(a).Offset - rawOf(b).Offset) })
	for _, out := range outputs {
		statuses = append(statuses, headerText(out, "dedup-status"))
	}
	return statuses
}
