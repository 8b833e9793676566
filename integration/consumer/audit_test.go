package consumer

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/ledgerdb"
	"dedupledger/topics"
)

func (h *batchHub) asOwner(t *testing.T, sql string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), h.owner)
	require.NoError(t, err)
	defer conn.Close(t.Context())
	_, err = conn.Exec(t.Context(), sql)
	require.NoError(t, err)
}

func (h *batchHub) overAS2(t *testing.T, files ...[]byte) {
	t.Helper()
	for _, file := range files {
		require.NoError(t, h.kafka.ProduceSync(t.Context(), &kgo.Record{Topic: h.intake, Key: []byte("hub:as2"), Value: file}).FirstErr())
	}
}

//suite:full
func TestEnvelopesAndFilesAreFoundAfterRecoveryAndInTheArchive(t *testing.T) {
	t.Parallel()
	h := initBatchHub(t, "--split", "--set=preset=hub", "--set=processor.static_membership=false")
	h.Program = h.With("DEDUP_ARCHIVE_DIR="+t.TempDir(), "DEDUP_ARCHIVE_ALLOW_EPHEMERAL=true", "DEDUP_ARCHIVE_POSTGRES_URL="+h.owner, "DEDUP_ARCHIVE_KEEP=100y")
	h.start(t)
	cut := edifactBatch(770004, "CUT=1")
	mailbox := slices.Concat(edifactBatch(770001, "A=1"), edifactBatch(770002, "A=1"), edifactBatch(770003, "A=2"), cut[:len(cut)-25], edifactBatch(770005, "B=1"))
	h.overAS2(t, mailbox)
	out := h.expect(t, "NEW", "SEEN", "DRIFT", "edifact.no_unz", "NEW")
	found := func(when string, flags ...string) {
		ask := func(args ...string) string { return h.run(t, slices.Concat(args, flags, []string{h.server()})...) }
		byFile := ask("search", fmt.Sprintf("--sha256=%x", sha256.Sum256(mailbox)))
		require.Contains(t, ask("search", "RE-CUT", "--thorough"), placeOf(rawOf(out[3])), when)
		for i, r := range out {
			control, place, envelope := fmt.Sprint(770001+i), placeOf(rawOf(r)), headerText(r, topics.HeaderEnvelope)
			require.Contains(t, byFile, place, when)
			require.Contains(t, ask("search", control, "--scope=hub:as2", "--thorough"), place, when)
			if i > 2 {
				continue
			}
			require.Contains(t, envelope, control)
			require.Contains(t, ask("search", envelope), place, when)
			require.Contains(t, ask("explain", place), envelope, when)
			require.Regexp(t, place+".*"+envelope, ask("explain", "hub:as2", envelope), when)
			recorded, _, _ := strings.Cut(ask("explain", "hub:as2", envelope, "-o=html"), "<h2>Checksums") // the rest needs the payloads
			require.Contains(t, recorded, control, when)
		}
	}
	found("online")

	require.NoError(t, h.filter.Terminate(t.Context()))
	h.asOwner(t, `delete from dedup_ledger; delete from dedup_sighting; delete from dedup_pack; delete from dedup_position where not intake`)
	h.start(t)
	h.overAS2(t, edifactBatch(9, "B=1"))
	h.expect(t, "SEEN")
	found("recovered")

	h.run(t, "dismiss", "--tenant=hub", "--reason=settled", h.server())
	require.NoError(t, h.filter.Terminate(t.Context()))
	h.asOwner(t, ledgerdb.UnpackSQL)
	h.asOwner(t, `select dedup_month('2019-03-15');
		update dedup_ledger set first_seen_at = '2019-03-15Z', last_seen_at = '2019-03-16Z', expires_at = '2019-04-15Z';
		update dedup_sighting set seen_at = '2019-03-16Z', row_first_seen_at = case when key is not null then '2019-03-15Z'::timestamptz end`)
	h.run(t, "archive", "run")
	h.asOwner(t, `do $$ begin assert not exists (select from dedup_ledger); end $$`)
	require.NoError(t, h.start(t).Ready(t.Context()))
	found("archived", "--archive")
}

//suite:full
func TestAClerkIsToldWhatACopyRepeats(t *testing.T) {
	t.Parallel()
	h := initBatchHub(t, "--split", "--set=preset=hub")
	h.start(t)
	order := func(control int, function string) []byte {
		return replaced(replaced(edifactBatch(control, "O=1"), "INVOIC", "ORDERS"), "380+RE-O+9", "220+PO-1+"+function)
	}
	invoice := edifactBatch(5, "A=1")
	h.overAS2(t, order(1, "9"), order(2, "1"), order(3, "1"), order(4, "9"), replaced(invoice, "UNT+5", "UNT+4"), invoice, slices.Concat(invoice[:90], edifactBatch(6, "B=1")))
	out := h.expect(t, "NEW", "DRIFT", "DRIFT", "DRIFT", "NEW", "DRIFT", "edifact.no_unz", "NEW")
	verdict := func(i int) string {
		line, _, _ := strings.Cut(h.run(t, "explain", placeOf(out[i]), h.server()), "\n")
		return line
	}
	require.Contains(t, verdict(2), "duplicate of "+placeOf(rawOf(out[1])))
	require.NotContains(t, verdict(2)+verdict(3), "differs")
	list := h.run(t, "review", "--changes", h.server())
	require.Regexp(t, "(?s)earlier version.*interchange ends", list)

	require.Contains(t, h.run(t, "explain", placeOf(out[5]), h.server()), "segment count")
	require.Regexp(t, "segment count.*--again", h.fails(t, "release", placeOf(out[5]), "--reason=unaware", h.server()))
	h.run(t, "release", placeOf(out[5]), "--again", "--reason=the first was rejected", h.server())
	h.run(t, "release", placeOf(out[3]), "--reason=ordered after all", h.server())
	h.expect(t, "RELEASED", "RELEASED")
	require.Contains(t, h.run(t, "dismiss", placeOf(out[6]), "--reason=resent", h.server()), "audit event")

	dir, other := t.TempDir(), initBatchHub(t, "--split", "--set=preset=hub")
	require.Regexp(t, `sightings +5\n`, h.run(t, "tenant", "export", "hub", "--dir", dir, "--reason=move"))
	require.Regexp(t, `sightings +4 of 5.*dead letters`, other.run(t, "import", dir, "--reason=move"))
}

//suite:full
func TestAConsumerReopensAnInvoiceByItsHeaders(t *testing.T) {
	t.Parallel()
	h := initBatchHub(t)
	h.start(t)
	h.overAS2(t, edifactBatch(1, "A=1"))
	rejected := h.expect(t, "NEW")[0]
	h.run(t, "reopen", headerText(rejected, topics.HeaderScope), headerText(rejected, topics.HeaderKey), "--reason=rejected", h.server())
	h.overAS2(t, edifactBatch(2, "A=1"), edifactBatch(3, "A=1"))
	h.expect(t, "NEW", "SEEN")
}

//suite:full
func TestABatchFromBeforeTheSwitchIsKnownOnEveryChannel(t *testing.T) {
	t.Parallel()
	h := initBatchHub(t, "--split=false", "--set=channels=edi,as2")
	h.start(t)
	h.send(t, h.documents, edifactBatch(1, "A=1", "B=1"))
	h.expect(t, "NEW")
	require.NoError(t, h.filter.Terminate(t.Context()))
	h.run(t, "init", "--split")
	h.run(t, "config", "activate")
	h.start(t)
	h.overAS2(t, edifactBatch(1, "A=1", "B=1"), edifactBatch(2, "A=1", "B=1"), edifactBatch(3, "A=1", "B=2"), edifactBatch(1, "C=1", "D=1"))
	h.expect(t, "SEEN", "SEEN", "DRIFT", "NEW", "NEW")
	h.send(t, h.intake, edifactBatch(4, "A=2", "B=1"))
	h.expect(t, "DRIFT")
}
