package cold_test

import (
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/state"
	"dedupledger/internal/dev/hung"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

const (
	seenByAlias = "SEEN alias"
	reverted    = "DRIFT drift.reverted"
)

// interchanges returns records from an offset on. "7/A=20" has the control number 7 and says 20 in document A.
func interchanges(on ledger.OnDrift, offset int64, text string) (all []rec) {
	for payload := range strings.FieldsSeq(text) {
		control, body, _ := strings.Cut(payload, "/")
		document, _, _ := strings.Cut(body, "=")
		all = append(all, rec{
			offset: offset, key: "edifact:" + control, aliases: []string{"document:" + document},
			payload: payload, mode: "body", canon: body, onDrift: on,
		})
		offset++
	}
	return all
}

// releaseOf returns the release of a record that was held as a duplicate of its scope's first row.
func (s *session) releaseOf(r rec, matched string) *state.Resend {
	reg := s.registration(r)
	var first time.Time
	require.NoError(s.b, s.b.admin.QueryRow(s.b.Context(), `select min(first_seen_at) from dedup_ledger`).Scan(&first))
	return &state.Resend{
		ID: uuid.New(), Kind: state.KindRelease, Actor: "clerk", Reason: "checked", SHA256: hex.EncodeToString(reg.PayloadSHA256[:]),
		Raw: state.Address{Topic: "raw", Partition: reg.Origin.Partition, Offset: r.offset}, RawTopicID: uuid.UUID(reg.Origin.Topic),
		Scope: reg.TenantFlow, Key: r.key, Matched: matched, FirstSeenAt: first,
		Document: &state.Document{
			Scope: reg.TenantFlow, Flow: "as2", Keys: append([]string{r.key}, r.aliases...), Seconds: 3600,
			Mode: reg.HashMode, Canonical: hex.EncodeToString(reg.CanonicalSHA256[:]),
		},
	}
}

// claim queues a release and takes the sender's step. It returns how the payload went to clean before, or "".
func (b *bundle) claim(r *state.Resend) string {
	b.Helper()
	store := cold.ActionStore{Ledger: b.l}
	held, err := store.Held(b.Context(), r, state.StepAsk)
	require.NoError(b, err)
	if r.RowKey = held.RowKey; held.How != "" {
		return held.How
	}
	require.NoError(b, store.Enqueue(b.Context(), []state.Resend{*r}))
	held, err = store.Held(b.Context(), r, state.StepSend)
	require.NoError(b, err)
	r.RegisteredAt = held.RegisteredAt
	return held.How
}

// release is claim, and then stores the receipt unless the release is refused.
func (b *bundle) release(r *state.Resend) (refused string) {
	b.Helper()
	if refused = b.claim(r); refused == "" {
		require.NoError(b, b.admin.QueryRow(b.Context(), `select clock_timestamp()`).Scan(&r.SentAt))
		b.receive(r)
	}
	return refused
}

func (b *bundle) receive(r *state.Resend) {
	b.Helper()
	store := cold.ActionStore{Ledger: b.l}
	_, err := store.Apply(b.Context(), &state.Receipts{Resends: []state.Resend{*r}})
	require.NoError(b, err)
	require.NoError(b, store.CloseReviews(b.Context()))
}

func (b *bundle) openItems() string { return b.eventsWhere("state = 'open'") }

func (b *bundle) endWindows() {
	b.exec(`update dedup_ledger set closed_at = now(), closed_by = 'reopened' where closed_at is null`)
}

func TestItemClosesWhenItsPayloadPasses(t *testing.T) {
	t.Parallel()
	for _, others := range []int{0, 3} { // fewer open items than lines, and more
		b := setup(t)
		s := b.session(1, 0)
		all := interchanges(ledger.DriftReview, 0, "1/A=1 1/A=2 1/B=1 1/A=3")
		s.run(all...)
		for i := range others {
			s.run(rec{offset: int64(4 + i), key: "k", payload: fmt.Sprint(i)})
		}
		before := b.eventsWhere("state = 'open' and origin_offset > 2")

		require.Equal(t, []string{"NEW"}, s.run(interchanges(ledger.DriftReview, 10, "2/B=1")...), "another document in an envelope of its own")
		b.endWindows()
		s.run(rec{offset: 11, key: "unrelated", payload: all[3].payload, mode: "body", canon: all[3].canon})
		require.Equal(t, []string{"NEW"}, s.run(interchanges(ledger.DriftReview, 12, "3/A=2")...))
		require.Equal(t, before, b.openItems())
		require.Equal(t, "0/1 0/2", b.eventsWhere("delivered_as = 'equal' and action in (select id from dedup_action where kind = 'close')"))
		require.Equal(t, "original", b.release(s.releaseOf(all[1], "")))
		require.Equal(t, "original", b.release(s.releaseOf(all[2], "")))
		again := s.releaseOf(all[1], "")
		again.Again = true
		require.Empty(t, b.release(again))
		require.Empty(t, b.release(s.releaseOf(all[3], "")))
	}
}

func TestItemClosesAfterAChangeOfKeys(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "hdr:1", payload: "a"}, rec{offset: 1, key: "hdr:1", payload: "b"})
	b.exec(`update dedup_meta set rules_at = clock_timestamp()`)
	s.run(rec{offset: 2, key: "hdr:2", payload: "b"})
	require.Equal(t, "0/1", b.openItems(), "the sender's IDs tell the two apart")
	s.run(rec{offset: 3, key: "json:b", payload: "b"})
	require.Equal(t, "null", b.openItems())
}

func TestRecoveredRecordClosesItsItem(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(copiesOf(ledger.DriftReview, 0, "a1 b1")...)
	b.endWindows()
	s.learn(3, 0, s.recovered(ledger.New, copiesOf(ledger.DriftReview, 2, "b2")[0], "", ago(0)))
	require.Equal(t, "null", b.openItems())
}

func TestEarlierDeliveryClosesNoItem(t *testing.T) {
	t.Parallel()
	for _, partition := range []int32{0, 1} { // of the item
		b := setup(t)
		s, first := b.session(1, 0), ago(time.Minute)
		all := interchanges(ledger.DriftReview, 0, "1/A=20 2/A=10 3/A=20")
		item := s
		if partition > 0 {
			item = b.session(1, partition)
		}
		back := item.recovered(ledger.Drift, all[2], ledger.ReasonReverted, first)
		back.Matched, back.Aliases = "document:A", all[2].aliases
		if original := s.recovered(ledger.New, all[0], "", first); partition == 0 {
			s.learn(3, 0, original, back)
		} else {
			item.learn(3, 0, back)
			s.learn(1, 0, original)
		}
		require.Equal(t, fmt.Sprint(partition, "/2"), b.openItems())
	}
}

func TestReleaseCoversEqualCopies(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	all := copiesOf(ledger.DriftReview, 0, "a1 b1 b2 a2 c1 c2")
	s.run(all...)
	require.Empty(t, b.release(s.releaseOf(all[2], "")))
	require.Equal(t, "0/4", b.openItems())
	require.Equal(t, "release", b.release(s.releaseOf(all[1], "")))
	require.Equal(t, "original", b.release(s.releaseOf(all[3], "")), "a SEEN copy")

	queued := s.releaseOf(all[5], "")
	require.Empty(t, b.claim(queued))
	require.Equal(t, "release", b.claim(s.releaseOf(all[4], "")))
	require.NoError(t, cold.ActionStore{Ledger: b.l}.FailResend(t.Context(), queued.ID, "code", "why"))
	require.Equal(t, "0/4", b.openItems(), "a queued release closes nothing")

	s.gap(ledger.GapSkip, 0, 1)
	require.Empty(t, b.release(s.releaseOf(all[3], "")), "the original never reached clean")
}

func TestReleasedDocumentIsRegistered(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	all := interchanges(ledger.DriftPass, 0, "1/A=1 1/B=1 1/C=1")
	require.Equal(t, []string{"NEW", "DRIFT drift.other_document", "DRIFT drift.other_document"}, s.run(all...))
	sent, failed := s.releaseOf(all[1], ""), s.releaseOf(all[2], "")
	require.Empty(t, b.release(sent))
	require.Empty(t, b.claim(failed))
	require.NoError(t, cold.ActionStore{Ledger: b.l}.FailResend(t.Context(), failed.ID, "code", "why"))
	require.Equal(t, []string{seenByAlias, repeated, seenByAlias, "NEW"}, s.run(interchanges(ledger.DriftPass, 3, "2/B=1 1/B=1 3/A=1 4/C=1")...))

	b.exec(`delete from dedup_resend; delete from dedup_ledger where origin_client = 'release'`) // a restore
	b.receive(sent)
	require.Equal(t, []string{seenByAlias, correction}, s.run(interchanges(ledger.DriftPass, 7, "5/B=1 6/B=2")...))
}

func TestMatchWithTheEqualPayloadIsPreferred(t *testing.T) {
	t.Parallel()
	all := interchanges(ledger.DriftPass, 0, "1/A=1 2/B=1 1/B=1 3/B=2 1/B=2")
	for _, cut := range []int{2, 3} { // the two messages are stored, or in the same chunk
		s := setup(t).session(1, 0)
		require.Equal(t, []string{"NEW", "NEW", seenByAlias, correction}, append(s.run(all[:cut]...), s.run(all[cut:4]...)...))
		require.Equal(t, []string{"DRIFT drift.repeated edifact:2 by document:B"}, s.told(s.register(all[4]), all[4]))
	}
}

func TestChangeBackPasses(t *testing.T) {
	t.Parallel()
	all := interchanges(ledger.DriftPass, 0, "1/A=20 2/A=20 3/A=10 1/A=20 2/A=20 4/A=20 4/A=20 5/A=20 3/A=10 6/A=10 4/A=20 7/A=10")
	want := []string{"NEW", seenByAlias, correction, "SEEN", seenByAlias, correction, seenByAlias, seenByAlias, repeated, correction, seenByAlias, repeated}
	for _, size := range []int{1, 5, len(all)} {
		b := setup(t)
		s := b.session(1, 0)
		for round := range 2 { // the second is a redelivery
			var got []string
			for from := 0; from < len(all); from += size {
				got = append(got, s.run(all[from:min(from+size, len(all))]...)...)
			}
			require.Equal(t, want, got, "chunks of %d, round %d", size, round)
			s = s.take()
		}
		require.Equal(t, "t1:as2 DRIFT 5, t1:as2 NEW 1, t1:as2 SEEN 6", b.hours())
	}
}

func TestChangeBackAfterAReleaseIsReviewed(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	all := interchanges(ledger.DriftReview, 0, "1/A=20 2/A=20 3/A=10 4/A=20 5/A=20 6/A=10")
	require.Equal(t, []string{"NEW", seenByAlias, reviewed}, s.run(all[:3]...))
	require.Empty(t, b.release(s.releaseOf(all[2], "document:A")))
	for range 2 {
		require.Equal(t, []string{reverted, repeated}, s.run(all[3:5]...))
		require.Equal(t, "0/3", b.openItems())
		s = s.take()
	}
	require.Empty(t, b.release(s.releaseOf(all[3], "document:A")))
	require.Equal(t, []string{reverted}, s.run(all[5]))
	require.Equal(t, "0/5", b.openItems())
}

func TestCopyOfAReopenedKeyIsNotReleased(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, all := b.session(1, 0), interchanges(ledger.DriftReview, 0, "1/A=20 1/A=10")
	s.register(all...)
	b.endWindows()
	require.Equal(t, "reopened", b.release(s.releaseOf(all[1], "")))
	require.Equal(t, "0/1", b.openItems())
}

func TestObservedCopiesAreDelivered(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.l = b.open(cold.Config{KeepPerKey: 3})
	s := b.session(1, 0)
	enforced := append(copiesOf(ledger.DriftReview, 0, "a1 a2 b1 b2 c1"), rec{offset: 5, reason: "key.not_found"})
	observed := append([]rec(nil), enforced...)
	for i := range observed {
		observed[i].observe = true
	}
	for range 2 { // the mode changes before each redelivery
		s.run(observed...)
		require.Equal(t, "0/1 0/2 0/3 0/4 0/5", b.eventsWhere("delivered_as = 'observed'"))
		require.Equal(t, "null", b.openItems())
		s = s.take()
		s.run(enforced...)
		require.Equal(t, "null", b.eventsWhere("delivered_as is not null"))
		require.Equal(t, "0/2 0/4 0/5", b.openItems())
		s = s.take()
	}
	s.run(observed...)
	require.Equal(t, []string{repeated}, s.pass(6, "c2"))
	for _, r := range observed[4:] {
		reg := s.registration(r)
		require.NoError(t, b.l.Reject(t.Context(), s.claim, &reg, "output.rejected"))
	}
	require.Equal(t, "0/4 0/5", b.eventsWhere("state = 'open' and delivered_as is null"))
}

func TestRecoveredObservedCopyOpensNoItem(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	first := s.register(copiesOf(ledger.DriftReview, 0, "a1")...).Now
	lost := s.recovered(ledger.Drift, copiesOf(ledger.DriftReview, 1, "b1")[0], "hash.body", first)
	lost.Observed = true
	s.seq, s.d = s.learn(2, 0, lost)
	require.Equal(t, []string{repeated}, s.run(copiesOf(ledger.DriftReview, 2, "b1")...))
	require.Equal(t, "null", b.openItems())
}

// Counted by the rows that PostgreSQL reads, for a key with 3,000 corrections.
func TestCostDoesNotGrowWithAKeysHistory(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	const history, records = 3000, 10
	s.pass(0, "a1")
	b.exec(`insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset, scope, key, flow, status, reason, payload_sha256)
		select now(), first_seen_at, 1, origin_topic, 1, 0, n, scope, key, flow, 'DRIFT', 'correction', sha256(n::text::bytea) from dedup_ledger, generate_series(1, $1::integer) n`, history)
	b.exec(`update dedup_ledger set retry_count = $1, drift_count = $1`, history)
	var changes []rec // under another hash mode, so each opens an item
	for i := range records {
		changes = append(changes, rec{offset: int64(1 + i), key: "k", payload: fmt.Sprint("new ", i), onDrift: ledger.DriftPass})
	}
	s.run(changes...)
	s.take().run(changes...)
	b.l.Close() // a backend reports its statistics when it ends
	require.Eventually(t, func() bool {
		return b.one(`select count(*) from pg_stat_activity where datname = current_database() and usename = 'dedup_app'`) == "0"
	}, hung.Limit, 10*time.Millisecond)
	require.Equal(t, fmt.Sprint(records), b.one(`select count(*) from dedup_sighting where state = 'open'`))
	require.Equal(t, "true", b.one(`select sum(idx_tup_read) between 1 and $1 from pg_stat_user_indexes where relname like 'dedup_sighting_%'`, history*records*2/3))
}
