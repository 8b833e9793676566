package integration

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/program/command/try"
	"dedupledger/ledger"
)

// processedFolder holds the files of a gateway that a hub under the preset replaces.
type processedFolder struct {
	*operated
	dir   string
	today time.Time
}

func newProcessedFolder(t *testing.T, flows string) *processedFolder {
	t.Helper()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: flows, Kafka: shared.services.KafkaBrokers[0]}), true)
	o.edit(t, "postgres:", "preset: hub\npostgres:")
	o.command(t, nil, "init", "--split")
	t.Cleanup(func() { _, _ = o.admin.DeleteTopic(context.WithoutCancel(t.Context()), "intake."+o.raw[0]) })
	return &processedFolder{o, t.TempDir(), time.Now()}
}

func (p *processedFolder) save(t *testing.T, name string, daysAgo int, value []byte) {
	t.Helper()
	path, at := filepath.Join(p.dir, name), p.today.AddDate(0, 0, -daysAgo)
	require.NoError(t, os.WriteFile(path, value, 0o600))
	require.NoError(t, os.Chtimes(path, at, at))
}

func (p *processedFolder) stored(t *testing.T) string {
	t.Helper()
	return ask[string](t, p.bundle, `select concat_ws(' ', count(*), sum(retry_count), (select count(*) from dedup_event)) from dedup_ledger`)
}

// bring imports the folder. A dry run must predict the result, and a repetition must change nothing.
func (p *processedFolder) bring(t *testing.T, code int) try.ImportReport {
	t.Helper()
	run := func(flags ...string) (report try.ImportReport) {
		r := p.try(t, nil, append([]string{"import", "--documents", p.dir, "--scope", "acme:as2", "-o", "json"}, flags...)...)
		require.Equal(t, code, r.code, r.stderr)
		require.NoError(t, json.Unmarshal([]byte(r.stdout), &report), r.stderr)
		require.Equal(t, "done", report.State, r.stderr)
		report.DryRun = false
		return report
	}
	before, dry := p.stored(t), run("--dry-run")
	require.Equal(t, before, p.stored(t))
	require.Equal(t, dry, run())
	after, again := p.stored(t), run()
	require.Equal(t, after, p.stored(t))
	require.Equal(t, dry.LeftOut, again.LeftOut)
	return dry
}

// arrives sends a record over another channel, requires its outcome, and returns its address.
func (p *processedFolder) arrives(t *testing.T, want ledger.Outcome, value []byte) string {
	t.Helper()
	const items = `select count(*) from dedup_sighting where state = 'open'`
	open, delivered := p.sumOf(t, items), len(p.committedIn(t, p.clean...))
	at, got := p.feed(t, message{Key: "acme:sftp", Value: value})[0], ledger.OutcomeResend
	switch clean := p.committedIn(t, p.clean...)[delivered:]; {
	case p.sumOf(t, items) > open:
		got = ledger.OutcomeReview
	case len(clean) > 0 && header(clean[0], "dedup-version-of") != "":
		got = ledger.OutcomeVersion
	case len(clean) > 0:
		got = ledger.OutcomeDelivered
	}
	require.Equal(t, want.String(), got.String(), "%s", value)
	return at.String()
}

func processedFile(control int, messages ...string) []byte {
	file := fmt.Appendf(nil, "UNB+UNOC:3+ACME+HUB+261102:0930+%d'", control)
	for i, m := range messages {
		file = fmt.Appendf(file, "UNH+%d+%sUNT+%d+%[1]d'", i+1, m, strings.Count(m, "'")+1)
	}
	return fmt.Appendf(file, "UNZ+%d+%d'", len(messages), control)
}

func processedInvoice(number, account, amount int) string {
	return fmt.Sprintf("INVOIC:D:96A:UN'BGM+380+INV-%d+9'DTM+137:20261102:102'FII+RB+DE%020d'MOA+86:%d'", number, account, amount)
}

// processedOrder is an order, or from version 1 on a change of it.
func processedOrder(version int) string {
	return fmt.Sprintf("ORDERS:D:96A:UN'BGM+220+PO-1+%d'QTY+21:%d'", 9-5*min(version, 1), 10+version)
}

func TestImportedDocumentsCountAsDelivered(t *testing.T) {
	t.Parallel()
	p := newProcessedFolder(t, "")
	var batch []string
	for n := range ledger.MaxChunk { // so that later files are in another chunk
		batch = append(batch, processedInvoice(n, 1, 100))
	}
	p.save(t, "z-expired", 500, processedFile(1, processedInvoice(900, 1, 100)))
	p.save(t, "y-order", 20, processedFile(2, processedOrder(0)))
	p.save(t, "x-resend", 19, processedFile(3, processedOrder(0)))
	p.save(t, "w-batch", 18, processedFile(4, batch...))
	p.save(t, "v-change", 17, processedFile(5, processedOrder(1)))
	p.save(t, "u-amount", 16, processedFile(6, processedInvoice(1, 1, 200)))
	p.save(t, "t-account", 15, processedFile(7, processedInvoice(2, 666, 100)))
	p.save(t, "s-note", 14, []byte("UNB+UNOC:3+ACME"))
	p.save(t, "r-old", 150, processedFile(8, processedInvoice(901, 1, 100)))
	p.save(t, "q-future", -1, processedFile(9, processedInvoice(902, 1, 100)))
	r := p.bring(t, 1)
	require.Equal(t, try.ImportCounts{Files: 10, Documents: 509, Imported: 503, Versions: 1, Known: 1, Expired: 1, Changed: 2, Unreadable: 1}, r.ImportCounts)
	require.Equal(t, client.BankChanged, r.LeftOut[0].BankAccount)
	require.Equal(t, 3, r.LeftOut[0].Original.Part)
	require.Empty(t, p.committedIn(t, p.outputs()...))
	require.Zero(t, p.sumOf(t, `select (select count(*) from dedup_hour) + (select count(state) from dedup_sighting)`))
	require.EqualValues(t, 1, p.sumOf(t, `select count(*) from dedup_action where kind = 'import' and detail#>>'{counts,imported}' = '503'`))
	require.WithinDuration(t, p.today.AddDate(0, 0, -150), ask[time.Time](t, p.bundle, `select min(first_seen_at) from dedup_ledger`), time.Second)

	p.f = p.start(t, 0, oneSession)
	resent := &kgo.Record{Topic: "intake." + p.raw[0], Key: []byte("acme:as2"), Value: processedFile(4, batch...)}
	require.NoError(t, p.client.ProduceSync(t.Context(), resent).FirstErr())
	p.awaitSQL(t, `select coalesce(sum(count), 0) = $1 from dedup_hour`, len(batch))
	require.EqualValues(t, len(batch), p.sumOf(t, `select sum(count) from dedup_hour where status = 'SEEN'`))
	for _, equal := range []string{batch[7], processedInvoice(901, 1, 100), processedOrder(1)} {
		held := p.arrives(t, ledger.OutcomeResend, processedFile(20, equal))
		p.refused(t, "--again", "release", held)
		require.Contains(t, p.command(t, p.f.server(), "explain", held), "import")
	}
	p.arrives(t, ledger.OutcomeResend, processedFile(3, processedOrder(0)))
	p.arrives(t, ledger.OutcomeReview, processedFile(21, processedOrder(0)))
	p.arrives(t, ledger.OutcomeVersion, processedFile(22, processedOrder(2)))
	p.arrives(t, ledger.OutcomeDelivered, processedFile(1, processedInvoice(900, 1, 100)))
	p.resent(t, "release", p.arrives(t, ledger.OutcomeReview, processedFile(7, processedInvoice(2, 666, 100))))
	require.Len(t, p.committedIn(t, p.clean...), 3)
	require.Contains(t, p.command(t, p.f.server(), "search", "PO-1", "--since", "30d"), "PO-1")

	t.Log("the tenant moves with its imported versions")
	export, to := t.TempDir(), newProcessedFolder(t, "")
	p.command(t, nil, "tenant", "export", "acme", "--dir", export, "--reason", "move")
	to.command(t, nil, "import", export, "--reason", "move")
	require.Equal(t, p.stored(t), to.stored(t))
}

//suite:full
func TestFoldersOfDocumentsCanBeImportedInAnyOrder(t *testing.T) {
	t.Parallel()
	p := newProcessedFolder(t, `- {match: "acme:as2", mode: observe}`)
	p.f = p.start(t, 0, oneSession)
	p.save(t, "change", 10, processedFile(2, processedOrder(1)))
	require.Equal(t, 1, p.bring(t, 0).Imported)
	p.dir = t.TempDir()
	p.save(t, "order", 11, processedFile(1, processedOrder(0)))
	require.Equal(t, 1, p.bring(t, 0).Versions)
	p.arrives(t, ledger.OutcomeResend, processedFile(10, processedOrder(1)))
	p.arrives(t, ledger.OutcomeResend, processedFile(1, processedOrder(0)))

	t.Log("the folder grows by files of one time")
	p.save(t, "9", 5, processedFile(3, processedOrder(2)))
	p.save(t, "10", 5, processedFile(4, processedOrder(3)))
	require.Equal(t, 2, p.bring(t, 0).Versions)
	p.arrives(t, ledger.OutcomeResend, processedFile(11, processedOrder(3)))
	p.arrives(t, ledger.OutcomeReview, processedFile(12, processedOrder(2)))

	t.Log("no import undoes a reopen")
	actDone[client.Reopening](t, p.operated, "reopen", "acme:sftp", ask[string](t, p.bundle, `select key from dedup_ledger`))
	require.Equal(t, 3, p.bring(t, 0).Known)
	p.arrives(t, ledger.OutcomeDelivered, processedFile(1, processedOrder(0)))
}

//suite:full
func TestAnImportOfDocumentsLeavesLiveOnesAsTheyAre(t *testing.T) {
	t.Parallel()
	p := newProcessedFolder(t, `- {match: "acme:*", window: 100d}`)
	p.f = p.start(t, 0, oneSession)
	p.arrives(t, ledger.OutcomeDelivered, processedFile(1, processedOrder(0)))
	p.arrives(t, ledger.OutcomeDelivered, processedFile(2, processedInvoice(1, 1, 100)))
	p.changeRules(t, "window: 100d", "window: 100d, invoice_date: none")
	p.save(t, "batch", 3, processedFile(3, processedOrder(0), processedInvoice(1, 1, 100)))
	p.save(t, "change", 2, processedFile(4, processedOrder(1)))
	before := p.stored(t)
	require.Equal(t, try.ImportCounts{Files: 2, Documents: 3, Known: 2, Changed: 1}, p.bring(t, 0).ImportCounts)
	require.Equal(t, before, p.stored(t))
}

//suite:full
func TestDocumentsImportedAgainMeetTheirRecoveredVersions(t *testing.T) {
	t.Parallel()
	p := newProcessedFolder(t, "")
	p.save(t, "order", 3, processedFile(1, processedOrder(0)))
	p.bring(t, 0)
	p.f = p.start(t, 0, oneSession)
	p.arrives(t, ledger.OutcomeVersion, processedFile(2, processedOrder(1)))
	p.asOwner(t, `delete from dedup_ledger`) // after a restore, recovery brings back only the event
	require.Equal(t, 1, p.bring(t, 0).Imported)
	p.arrives(t, ledger.OutcomeResend, processedFile(3, processedOrder(1)))
	p.arrives(t, ledger.OutcomeReview, processedFile(4, processedOrder(0)))
}

//suite:full
func TestAnImportOfDocumentsSaysWhatItLeftUndone(t *testing.T) {
	t.Parallel()
	p := &processedFolder{&operated{bundle: newBundle(t, setup{NoTopics: true, Flows: `- {match: "*:*", window: 200d}`})}, t.TempDir(), time.Now()}
	whole := []string{"import", "--documents", p.dir, "--scope", "acme:as2"}
	p.bundle.act(t, 2, "--scope", nil, whole[:3:3]...)
	p.bundle.act(t, 2, "--window", nil, append(whole, "--window", "1d")...)
	p.bundle.act(t, 2, "--documents", nil, "import", p.dir, "--scope", "acme:as2")
	p.bundle.act(t, 1, "no file", nil, whole...)
	p.save(t, "batch", 100, processedFile(1, processedInvoice(1, 1, 100), processedInvoice(2, 1, 100)))
	p.save(t, "single", 100, processedFile(2, processedInvoice(3, 1, 100)))
	p.bundle.act(t, 0, "does not split", nil, whole...)
	p.bundle.act(t, 0, "same time", nil, whole...)
	p.bundle.act(t, 1, "not importing", []string{"DEDUP_PRESET=hub"}, whole...)
	month := "dedup_ledger_" + p.today.AddDate(0, 0, -100).UTC().Format("2006_01")
	p.asOwner(t, "alter table dedup_ledger detach partition "+month)
	p.bundle.act(t, 1, month, nil, whole...)
}
