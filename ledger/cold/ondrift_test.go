package cold_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

const (
	correction = "DRIFT correction"
	repeated   = "DRIFT drift.repeated"
	dropped    = "DRIFT drift.dropped"
	reviewed   = "DRIFT hash.body"
)

// copiesOf returns records of the key k from an offset on. Payloads that start with the same
// letter, such as b1 and b2, differ only in their envelope.
func copiesOf(on ledger.OnDrift, offset int64, payloads string) (all []rec) {
	for payload := range strings.FieldsSeq(payloads) {
		all = append(all, rec{offset: offset, key: "k", payload: payload, mode: "body", canon: payload[:1], onDrift: on})
		offset++
	}
	return all
}

func (s *session) pass(offset int64, payloads string) []string {
	s.b.Helper()
	return s.run(copiesOf(ledger.DriftPass, offset, payloads)...)
}

// eventsWhere lists partition/offset of the events that meet a condition.
func (b *bundle) eventsWhere(where string) string {
	b.Helper()
	return b.one(`select string_agg(origin_partition || '/' || origin_offset, ' ' order by origin_partition, origin_offset) from dedup_event where ` + where)
}

func (s *session) recovered(v ledger.Verdict, r rec, reason string, first time.Time) ledger.RecoveredOutput {
	o, reg := s.learned(v, r, first), s.registration(r)
	o.Reason, o.HashMode, o.CanonicalSHA256, o.RecordTime = reason, reg.HashMode, reg.CanonicalSHA256, r.time
	return o
}

func TestEachPayloadPassesOnce(t *testing.T) {
	t.Parallel()
	for _, keep := range []int{1, 100} {
		b := setup(t)
		b.l = b.open(cold.Config{KeepPerKey: keep})
		s, other := b.session(1, 0), b.session(1, 1)
		for range 2 { // the second round is a redelivery
			require.Equal(t, []string{"NEW", "SEEN", correction, repeated, repeated, correction}, s.pass(0, "a1 a2 b1 b1 b2 c1"))
			require.Equal(t, []string{repeated, "SEEN", correction, repeated}, other.pass(0, "b3 a1 d1 c1"))
			require.Equal(t, []string{repeated}, s.pass(6, "d2"))
			s, other = s.take(), other.take()
		}
		require.Equal(t, "0/2 0/5 1/2", b.eventsWhere("reason = 'correction'"))
		require.Equal(t, "null", b.eventsWhere("state is not null"))
		require.Equal(t, "t1:as2 DRIFT 8, t1:as2 NEW 1, t1:as2 SEEN 2", b.hours())
	}
}

func TestRestampedDriftOpensOneItem(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.l = b.open(cold.Config{KeepPerKey: 4})
	s := b.session(1, 0)
	for range 2 {
		require.Equal(t, []string{"NEW", reviewed, reviewed, repeated}, s.run(copiesOf(ledger.DriftReview, 0, "a1 b1 b1 b2")...))
		require.Equal(t, []string{repeated, reviewed, repeated, repeated}, s.run(copiesOf(ledger.DriftReview, 4, "b3 c1 c2 b4")...))
		require.Equal(t, "0/1 0/5", b.eventsWhere("state = 'open'"))
		s = s.take()
	}
}

func TestChangedOnDrift(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	require.Equal(t, []string{"NEW", dropped, dropped, dropped}, s.run(copiesOf(ledger.DriftDrop, 0, "a1 b1 c1 e1")...))
	require.Equal(t, "null", b.eventsWhere("state is not null"))
	require.Equal(t, []string{reviewed}, s.run(copiesOf(ledger.DriftReview, 4, "b1")...))
	b.exec(`insert into dedup_resend (id, state, doc) select gen_random_uuid(), 'queued', jsonb_build_object(
		'kind', 'release', 'scope', scope, 'key', key, 'sha256', encode(sha256('e1'), 'hex'), 'firstSeenAt', first_seen_at,
		'rawTopicId', origin_topic, 'raw', '{"partition": 0, "offset": 3}'::jsonb) from dedup_ledger`)
	require.Equal(t, []string{repeated, correction, correction, repeated}, s.pass(5, "b1 c2 d1 e2"), "an item or a release stands")

	s = s.take()
	require.Equal(t, []string{reviewed}, s.pass(4, "b1"), "a redelivery keeps its item")
	require.Equal(t, []string{correction, correction, repeated}, s.run(append(copiesOf(ledger.DriftReview, 6, "c2 d1"), copiesOf(ledger.DriftReview, 9, "d1")...)...))

	raw := []rec{{offset: 10, key: "k", payload: "d1", onDrift: ledger.DriftPass}, {offset: 11, key: "k", payload: "a2", onDrift: ledger.DriftPass}}
	require.Equal(t, []string{repeated, "DRIFT hash.not_comparable"}, s.run(raw...), "the hash mode changed")
	require.Equal(t, "0/4 0/11", b.eventsWhere("state = 'open'"))
}

func TestUndeliveredCorrectionIsReplaced(t *testing.T) {
	t.Parallel()
	for _, keep := range []int{1, 100} {
		b := setup(t)
		b.l = b.open(cold.Config{KeepPerKey: keep})
		s, other := b.session(1, 0), b.session(1, 1)
		require.Equal(t, []string{"NEW", correction, repeated, repeated, correction}, s.pass(0, "a1 b1 b2 b3 c1"))
		rejected := s.registration(copiesOf(ledger.DriftPass, 1, "b1")[0])
		require.NoError(t, b.l.Reject(t.Context(), s.claim, &rejected, "output.rejected"))
		for range 2 {
			s = s.take()
			require.Equal(t, []string{"NEW", "INVALID output.rejected", correction, repeated}, s.pass(0, "a1 b1 b2 b3"))
		}
		s.gap(ledger.GapSkip, 4, 5)
		require.Equal(t, []string{repeated, correction, repeated}, other.pass(0, "b1 c1 c2"))
		require.Equal(t, "0/1", b.eventsWhere("state = 'open'"))
	}
}

func TestCorrectionInAGapIsReportedWithItsCopies(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, other := b.session(1, 0), b.session(1, 1)
	s.pass(0, "a1 b1 b2")
	other.pass(0, "c1 b3")
	all, err := b.l.Orphans(t.Context(), s.key.Partition, ledger.Range{From: ledger.Position{Offset: 1}, To: s.d})
	require.NoError(t, err)
	require.Len(t, all, 1)
	require.Equal(t, s.registration(rec{offset: 1}).Origin, all[0].Origin)
	require.Equal(t, []ledger.Origin{other.registration(rec{offset: 1}).Origin}, all[0].Copies)
}

// A record in a gap may have no output to release, so a person gets only the next equal copy to review.
func TestItemInAGapMovesToTheNextEqualCopy(t *testing.T) {
	t.Parallel()
	for _, copies := range []string{"b1 b1", "b2 b1"} {
		b := setup(t)
		s := b.session(1, 0)
		mirror := b.session(2, 1)
		s.run(copiesOf(ledger.DriftReview, 0, "a1 b1 c1 d1")...)
		s.gap(ledger.GapRetired, 1, 3)

		for range 2 { // the second round is a redelivery
			mirror.run(copiesOf(ledger.DriftReview, 0, copies+" d1")...)
			require.Equal(t, "0/2 0/3 1/0", b.eventsWhere("state = 'open'"), "c has no other copy, and d is not in the gap")
			require.Equal(t, "null", b.eventsWhere("state <> 'open'"), "nobody has decided anything")
			require.Equal(t, "1", b.one(`select count(*) from dedup_action where kind = 'close' and place like '%/0/1'`))
			mirror = mirror.take()
		}
	}
}

func TestChangeBackInAGapMovesToTheNextEqualCopy(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	all := interchanges(ledger.DriftReview, 0, "1/A=20 2/A=10 3/A=20 4/A=20")
	s.run(all[:2]...)
	require.Empty(t, b.release(s.releaseOf(all[1], "document:A")))
	require.Equal(t, []string{reverted}, s.run(all[2]))
	s.gap(ledger.GapRetired, 2, 3)

	require.Equal(t, []string{reverted}, s.run(all[3]))
	require.Equal(t, "0/3", b.openItems())
}

func TestAnItemInAGapStaysIfItMayBeAnotherMessage(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(copiesOf(ledger.DriftReview, 0, "a1 a1")...)
	s.gap(ledger.GapRetired, 1, 2)

	for i, c := range []struct{ reason, flow, open string }{
		{"drift.rejected", "sftp", "2"},
		{"drift.other_year", "as2", "2"},
		{"drift.other_flow", "as2", "2"},
		{"drift.other_flow", "sftp", "1 2"},
		{"drift.equal_file", "as2", "1 2"},
		{"drift.after_window", "as2", "1 2"},
	} {
		key := fmt.Sprint("k", i)
		for offset, flow := range []string{"as2", c.flow} {
			b.exec(`insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, origin_topic, origin_partition, origin_epoch,
				                             origin_offset, scope, key, status, state, reason, payload_sha256, flow)
				select clock_timestamp(), first_seen_at, 1, origin_topic, 0, 0, $1, scope, $2, 'DRIFT', 'open', $3, sha256(''), $4
				from dedup_ledger limit 1`, offset+1, key, c.reason, flow)
		}
		open := b.one(`select string_agg(origin_offset::text, ' ' order by origin_offset) from dedup_sighting where state = 'open' and key = '` + key + `'`)
		require.Equal(t, c.open, open, c)
	}
}

// BenchmarkCorrections passes new payloads of one key. Its cost must not grow with their number.
func BenchmarkCorrections(b *testing.B) {
	bb := setup(b)
	s, records := bb.session(1, 0), make([]rec, ledger.MaxChunk)
	before := bb.cpu()
	for b.Loop() {
		for i := range records {
			n := s.d.Offset + int64(i)
			records[i] = rec{offset: n, key: "k", payload: fmt.Sprint(n), mode: "body", canon: fmt.Sprint(n), onDrift: ledger.DriftPass}
		}
		s.register(records...)
	}
	b.ReportMetric(float64((bb.cpu()-before).Microseconds())/float64(s.d.Offset), "server-cpu-µs/record")
}

func TestCorrectionOutlivesItsWindow(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, other := b.session(1, 0), b.session(1, 1)
	require.Equal(t, []string{"NEW", correction}, s.pass(0, "a1 b1"))
	b.exec(`update dedup_ledger set closed_at = now(), closed_by = 'reopened'`)
	require.Equal(t, []string{"NEW"}, other.pass(0, "c1"))
	require.Equal(t, []string{correction}, s.take().pass(1, "b1"), "it was not committed, and now corrects the new row")
	require.Equal(t, []string{repeated, correction}, other.pass(1, "b2 a1"))
	require.Equal(t, "null", b.eventsWhere("state is not null"))
}

func TestRecoveredCorrections(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.l = b.open(cold.Config{KeepPerKey: 1})
	s, other := b.session(1, 0), b.session(1, 1)
	first := s.register(copiesOf(ledger.DriftPass, 0, "a1")...).Now
	require.Equal(t, []string{correction}, other.pass(0, "b2"), "after PostgreSQL lost b1")
	lost := copiesOf(ledger.DriftPass, 1, "b1 b3 c1 d1 e1")
	for range 2 {
		s.seq, s.d = s.learn(6, 0,
			s.recovered(ledger.Drift, lost[0], ledger.ReasonCorrection, first), s.recovered(ledger.Drift, lost[1], ledger.ReasonRepeated, first),
			s.recovered(ledger.Drift, lost[2], ledger.ReasonCorrection, first), s.recovered(ledger.Drift, lost[3], ledger.ReasonDropped, first),
			s.recovered(ledger.Drift, lost[4], "hash.body", first))
	}
	require.Equal(t, []string{repeated, repeated, correction, repeated}, other.take().pass(0, "b2 c2 d2 e2"))
	require.Equal(t, "0/1 0/3 1/2", b.eventsWhere("reason = 'correction'"))
	require.Equal(t, "0/5", b.eventsWhere("state = 'open'"))
}

func TestCorrectionByAliasIsRecoveredBeforeItsRow(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, other, first := b.session(1, 0), b.session(1, 1), ago(time.Minute)
	all := copiesOf(ledger.DriftPass, 0, "a1 b1 b2")
	for i := range all {
		all[i].key, all[i].aliases = all[i].payload, []string{"invoice"}
	}
	passed := other.recovered(ledger.Drift, all[1], ledger.ReasonCorrection, first)
	passed.Matched = "invoice"
	other.learn(2, 0, passed)
	s.seq, s.d = s.learn(1, 0, s.recovered(ledger.New, all[0], "", first))
	require.Equal(t, []string{repeated}, s.run(all[2]))
}

func TestAnotherDocumentIsReviewed(t *testing.T) {
	t.Parallel()
	const other = "DRIFT " + ledger.ReasonOtherDocument
	for on, changed := range map[ledger.OnDrift]string{ledger.DriftPass: correction, ledger.DriftDrop: dropped} {
		var all []rec
		var want []string
		for i, c := range [][2]string{
			{"edifact:7 document:1 as4:a", "NEW"},
			{"edifact:7 document:2", other},
			{"edifact:7 document:1 as4:b", changed},
			{"edifact:8 document:1", changed},
			{"edifact:7", changed},
			{"ubl:3 as4:a", other},
			{"edifact:9 document:2", "NEW"},
			{"edifact:7 document:2", changed},
		} {
			keys, payload := strings.Fields(c[0]), fmt.Sprint(i)
			all = append(all, rec{offset: int64(i), key: keys[0], aliases: keys[1:], payload: payload, mode: "body", canon: payload, onDrift: on})
			want = append(want, c[1])
		}
		for _, cut := range []int{1, len(all) - 1} { // the original is stored, or in the same chunk
			b := setup(t)
			s := b.session(1, 0)
			for range 2 {
				require.Equal(t, want, append(s.run(all[:cut]...), s.run(all[cut:]...)...))
				require.Equal(t, "0/1 0/5", b.eventsWhere("state = 'open'"))
				s = s.take()
			}
		}
	}
}

func TestRequestsAreDroppedButNeverPassed(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for i, want := range []struct {
		on     ledger.OnDrift
		reason string
	}{{}, {ledger.DriftDrop, ledger.ReasonDropped}, {ledger.DriftPass, ""}} {
		name := string(rune('a' + i))
		r := ledger.Request{
			Named:  true,
			Origin: ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: name}, TenantFlow: "t1:api", OnDrift: want.on,
			Keys: []ledger.Key{{Scope: "t1:api", Key: "k", Window: time.Hour}}, PayloadSHA256: [32]byte{name[0]}, HashMode: ledger.HashRaw,
		}
		for range 2 {
			a, err := b.l.RegisterRequests(t.Context(), []ledger.Request{r})
			require.NoError(t, err)
			require.Equal(t, want.reason, a.Results[0].Reason)
		}
	}
	require.Equal(t, "c", b.one(`select origin_attempt from dedup_sighting where state = 'open'`))
}

func TestKafkaTombstoneIsOnlyCounted(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	for range 2 {
		s = s.take()
		a := s.register(rec{offset: 0, reason: ledger.ReasonTombstone}, rec{offset: 1, key: "k"}, rec{offset: 2, key: "k"})
		require.Zero(t, a.Results[0])
	}
	s.seq, s.d = s.learn(4, 0, s.learned(ledger.New, rec{offset: 3, reason: ledger.ReasonTombstone}, time.Time{}))
	require.Equal(t, "t1:as2 NEW 3, t1:as2 SEEN 1", b.hours())
	require.Equal(t, "1/0", b.one(`select string_agg(retry_count || '/' || drift_count, ' ') from dedup_ledger`))
	reg := s.registration(rec{offset: 0, reason: ledger.ReasonTombstone})
	for range 2 {
		require.NoError(t, b.l.Reject(t.Context(), s.claim, &reg, "output.rejected"))
	}
	require.Equal(t, "t1:as2 INVALID 1, t1:as2 NEW 2, t1:as2 SEEN 1", b.hours())
}

func TestRevisedHashCorrectsNoRowOfTheLastRelease(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, all := b.session(1, 0), copiesOf(ledger.DriftPass, 0, "a1 b1 c1 d1")
	all[1].revised, all[2].revised = true, true
	require.Equal(t, []string{"NEW", correction}, s.run(all[:2]...))
	b.exec(`update dedup_meta set hashes_revised_at = clock_timestamp()`)
	require.Equal(t, []string{reviewed, correction}, s.run(all[2:]...))
	require.Equal(t, []string{correction, reviewed}, s.take().run(all[1:3]...), "a redelivery")
}
