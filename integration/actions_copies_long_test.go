//go:build long

package integration

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

func TestRetriedCorrectionIsReviewedAndReleasedOnce(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 1, NoTopics: true})
	o := operate(t, b, true)
	o.f = o.start(t, 0)
	o.feed(t, versions("acme:x", "k", "a")...)
	backup := o.copyData(t, pg)
	at := o.feed(t, slices.Concat(versions("acme:x", "k", "b", "b", "b", "b"), versions("acme:x", "other", "x", "b"))...)
	require.ElementsMatch(t, []string{at[0].String(), at[5].String()}, o.openItems(t))
	require.Contains(t, o.act(t, "release", at[0].String(), at[1].String(), "--dry-run").stderr, "1 of 2 records can be sent")

	// Two requests for identical copies passed their checks at the same time.
	o.asOwner(t, `insert into dedup_lease values ('infinity', gen_random_uuid(), 'operator')`)
	first := o.launchAction(t, "release", at[1].String())
	o.awaitSQL(t, `select count(*) = 1 from dedup_resend`)
	o.asOwner(t, `create table unseen as select * from dedup_resend; delete from dedup_resend`)
	second := o.launchAction(t, "release", at[2].String())
	o.awaitSQL(t, `select count(*) > 0 from dedup_resend`)
	o.asOwner(t, `insert into dedup_resend select * from unseen on conflict do nothing; drop table unseen; delete from dedup_lease`)
	for _, request := range []*filter{first, second} {
		code, log := request.ends(t)
		require.Zero(t, code, log)
	}
	o.awaitSQL(t, `select count(*) = 0 from dedup_resend where state = 'queued'`)
	require.Equal(t, "a x b", o.cleanValues(t))
	released := o.resent(t, "release", at[0].String())
	require.True(t, released.Repeated)
	o.feed(t, versions("acme:x", "k", "b")...)
	require.Equal(t, []string{at[5].String()}, o.openItems(t))

	o.f.kill(t)
	o.putBack(t, pg, backup)
	o.f = o.start(t, 0)
	late := o.feed(t, versions("acme:x", "k", "b")...)[0]
	require.Equal(t, released.DedupID, o.resent(t, "release", late.String()).DedupID)
	require.Equal(t, []string{at[5].String()}, o.openItems(t))
	require.False(t, o.resent(t, "release", at[5].String()).Repeated, "the same payload under another key")

	again := actTwice[client.ResendResponse](t, o, "release", at[1].String(), "--again").Items[0]
	require.NotEqual(t, released.DedupID, again.DedupID)
	require.Equal(t, "a x b b b", o.cleanValues(t))

	// In a new window the original supersedes the correction again.
	o.awaitSQL(t, `select bool_and(w_offset = d_offset) from dedup_position`)
	actDone[client.Reopening](t, o, "reopen", "acme:x", "k")
	next := o.feed(t, versions("acme:x", "k", "a", "b")...)[1]
	require.Equal(t, []string{next.String()}, o.openItems(t))
	require.False(t, o.resent(t, "release", next.String()).Repeated)
	require.Equal(t, "a x b b b a b", o.cleanValues(t))
}

func TestCorrectionIsReviewedWhenHashesAreNotComparable(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:edifact", hash: edi}`})
	o := operate(t, b, true)
	o.f = o.start(t, 0)
	judged := func(n int) string {
		out := o.outputOf(t, n)
		return out.Status() + " " + header(out.Record, "dedup-reason")
	}
	o.feed(t, order("acme:edifact", "kept", 5))
	backup := o.copyData(t, pg)
	o.feed(t, order("acme:edifact", "recovered", 5))
	o.f.kill(t)
	o.putBack(t, pg, backup)
	o.f = o.start(t, 0)
	corrected := o.feed(t, order("acme:edifact", "recovered", 6))[0]
	wrapped := order("acme:edifact", "recovered", 5)
	wrapped.Value = bytes.ReplaceAll(wrapped.Value, []byte("\n"), []byte("\r\n"))
	o.feed(t, wrapped)
	require.Equal(t, "DRIFT hash.edi/1", judged(2))
	require.Equal(t, "SEEN ", judged(3), "recovery restores the canonical hash")

	o.f.term(t)
	o.edit(t, "hash: edi", "hash: raw")
	o.f = o.start(t, 0)
	at := o.feed(t, order("acme:edifact", "kept", 5), order("acme:edifact", "kept", 6))
	require.Equal(t, []string{"SEEN ", "DRIFT hash.not_comparable"}, []string{judged(4), judged(5)})
	require.ElementsMatch(t, []string{corrected.String(), at[1].String()}, o.openItems(t))
}

// At its first rate the replay would take longer than the test may wait.
func TestRunningReplayTakesANewRate(t *testing.T) {
	t.Parallel()
	o := operate(t, newBundle(t, actionSetup), true)
	o.f = o.start(t, 0)
	orders := make([]message, 600)
	for i := range orders {
		orders[i] = order("acme:edifact", fmt.Sprint(i), 5)
	}
	o.due("replay r", o.feed(t, orders...)...)
	slow := o.launchAction(t, "replay", "--topic", o.raw[0], "--offsets", "0:0-599", "--id", "r", "--rate", "1/s")
	o.awaitSQL(t, `select count(*) = 1 from dedup_replay where (doc->>'seq')::int > 0`)

	for _, replay := range []*filter{o.launchAction(t, "replay", "--id", "r", "--rate", "10000/s"), slow} {
		code, log := replay.ends(t)
		require.Zero(t, code, log)
	}
	o.verify(t)
}

func TestRedriveKeepsInputHeaders(t *testing.T) {
	t.Parallel()
	const strict, lenient = `- {match: "acme:x", entry: both, extractors: [header, x12]`, `- {match: "acme:x", entry: both, extractors: [header, edifact]`
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: strict + "}"}), true)
	o.f = o.start(t, 0)
	var dead []message
	for i := range 6 {
		dead = append(dead, order("acme:x", fmt.Sprint(i), 5))
		if i < 5 {
			dead[i] = withHeader(dead[i], "Dedup-Attempt", fmt.Appendf(nil, "local/%d", i))
		}
	}
	at := o.feed(t, dead...)
	o.changeRules(t, strict, lenient)
	for i, m := range dead {
		a, err := o.f.post(t.Context(), checkPath, "", map[string]string{"scope": "acme:x", "key": m.Want.Key, "payloadSha256": shaOne, "attempt": fmt.Sprint(i)})
		require.NoError(t, err)
		require.Equal(t, "NEW", a.verdict(), a.body)
	}
	o.expireRaw(t, 6)

	r := o.act(t, "redrive", "--reason-code", "key.not_found")
	require.Len(t, o.committed(t, o.clean[0]), 5, r.stdout)
	require.NotZero(t, r.code)
	require.Equal(t, []string{at[5].String()}, o.openItems(t), "a dead letter without an attempt would only be a duplicate of the API's row")
}
