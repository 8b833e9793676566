//go:build long

package integration

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
)

// TestRepairByWord: another tool has deleted the group's offsets, and retention
// the outputs. Whether a message that was decided is committed nobody can tell
// but the operator: it comes again, or it does not.
func TestRepairByWord(t *testing.T) {
	t.Parallel()
	for word, c := range map[string]struct {
		first  string // the output of the first record
		second int    // outputs of the second, a duplicate
	}{"committed": {"", 0}, "aborted": {"NEW", 1}, "committed --resume-at 1": {"", 1}} {
		t.Run(word, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Partitions: 2, NoTopics: true})
			f, env := b.undecided(t, false)
			raw := b.raw[0]
			f.kill(t)
			b.vacate(t)
			b.command(t, env, "topics", "ensure", raw, "--scope", "gamma")
			b.takeOutputs(t, b.clean[0], 0)
			f = b.launch(t, 0, env...)
			f.awaitHeld(t, raw+"/0", "outputs_gone")
			b.awaitSQL(t, `select held = 'outputs_gone' and held_claim = claim from dedup_position where partition = 0`)

			b.act(t, 0, "cannot tell whether records 0..1 have outputs", env, "repair", "--dry-run")
			b.act(t, 1, "use --assume committed", env, "repair", raw+"/0")
			require.Empty(t, b.acts(t))
			b.act(t, 1, "past the log end", env, "repair", raw+"/0", "--assume", "committed", "--resume-at", "3")
			b.act(t, 2, "needs one partition", env, "repair", raw, "--assume", "committed", "--resume-at", "1")
			repair := strings.Fields("repair " + raw + "/0 --assume " + word)
			b.asOwner(t, `update dedup_position set held_claim = gen_random_uuid() where partition = 0`) // as during the filter's next check
			b.act(t, 0, "count", env, repair...)
			b.act(t, 0, "already done", env, repair...)
			require.Equal(t, "maria repair "+raw+"/0 "+reason, b.acts(t))
			f.awaitReady(t)
			b.produce(t, in0(order("acme:edifact", "1", 5)))
			b.awaitOutputAt(t, 0, 2, "SEEN")
			require.Equal(t, c.first, b.of(t, 0, 0))
			require.Len(t, b.committedIn(t, b.duplicates+".gamma"), c.second)
			f.term(t)
			require.Zero(t, b.sumOf(t, `select count(*) from dedup_gap`))
		})
	}
}

// TestSkipWhileStopped: the group is empty and its offset is at the start, set by
// another tool. The row's position stands, after a kill too; copies behind what
// was skipped are judged as if that had never been.
func TestSkipWhileStopped(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2})
	f := b.start(t, 0)
	b.produce(t, b.everywhere("a", 10)...)
	b.awaitOutputs(t)
	f.term(t)
	b.vacate(t)
	from := b.sumOf(t, `select w_offset from dedup_position where partition = 0`)
	b.setOffsets(t, func(int64) int64 { return 0 })
	b.produce(t, b.everywhere("b", 10)...)
	to := fmt.Sprint(from + 3)
	b.act(t, 0, "3 offsets get no output", nil, "skip", b.raw[0]+"/0", "--to", to)
	b.act(t, 0, "already done", nil, "skip", b.raw[0]+"/0", "--to", to)
	gone := b.forgetPlaces(func(w place) bool { return w.Partition == 0 && w.Offset >= from && w.Offset < from+3 })
	require.Len(t, gone, 3)

	f = b.start(t, 0)
	b.awaitHandled(t)
	f.kill(t)
	f = b.start(t, 0)
	b.produce(t, b.everywhere("c", 5)...)
	b.awaitHandled(t)
	f.term(t)
	b.nothingCameOf(t, gone)
	b.judgeOutputs(t)
}

// TestRetire: a raw topic is deleted while a message is decided and not
// committed. Its row stays in the way until the topic is retired; then the next
// copy, in the topic made again, is NEW.
func TestRetire(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2, NoTopics: true})
	f, env := b.undecided(t, true)
	raw := b.raw[0]
	old := ask[string](t, b, `select distinct topic_id::text from dedup_position`)
	f.kill(t)
	b.vacate(t)
	b.act(t, 1, "belongs to "+raw+", which still exists", env, "topics", "retire", raw+"@"+old)
	b.deleteTopic(t, raw)
	b.act(t, 1, "no position of topic id", env, "topics", "retire", raw+"@"+uuid.NewString())
	b.act(t, 1, "was "+raw+", not other", env, "topics", "retire", "other@"+old)
	said := b.act(t, 0, "2 offsets from 0 on were decided and have no output", env, "topics", "retire", raw+"@"+old)
	require.Contains(t, said, fmt.Sprintf("of %s/0/0: the next copy is NEW; in duplicates: %s/1/0", old, old))
	b.act(t, 0, "already done", env, "topics", "retire", raw+"@"+old)
	require.Equal(t, "maria retire "+raw+"@"+old+" "+reason, b.acts(t))
	require.Equal(t, "retired 0/0-2", ask[string](t, b, `select string_agg(kind || ' ' || partition || '/' || from_offset || '-' || to_offset, ', ') from dedup_gap`))

	b.command(t, env, "topics", "ensure", raw)
	admin := b.admin
	b.connect(t) // a producer holds on to the topic id it knows
	b.admin = admin
	b.mu.Lock()
	b.sent = nil
	b.mu.Unlock()
	f = b.start(t, 0, env...)
	b.produce(t, in0(order("acme:edifact", "1", 5)))
	b.awaitOutputAt(t, 0, 0, "NEW")
	f.awaitMetric(t, "dedup_orphans_total", nil, func(v float64) bool { return v == 1 })
	f.awaitMetric(t, "dedup_hot_disagreements_total", nil, func(v float64) bool { return v == 0 })
	f.term(t)
}

// PostgreSQL was restored, and retention has deleted some of the outputs that it must
// recover. The group's offset proves that all were committed, so they cannot be assumed
// aborted. The rest is recovered, and nothing is delivered twice.
func TestRepairWhatPostgresLost(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2})
	f := b.start(t, 0)
	b.produce(t, b.everywhere("a", 20)...)
	b.awaitOutputs(t)
	copied := b.copyData(t, pg)
	b.forgotten(t)
	f.term(t)
	before := b.observeOnly(t).Outputs
	b.putBack(t, pg, copied)
	from := b.sumOf(t, `select (outputs->$1->>'0')::bigint from dedup_position where partition = 0`, b.clean[0])
	b.deleteRecords(t, b.clean[0], 0, from+10)
	f = b.launch(t, 0)
	f.awaitHeld(t, b.raw[0]+"/0", "outputs_gone")
	b.awaitSQL(t, `select held = 'outputs_gone' and held_claim = claim from dedup_position where partition = 0`)

	b.act(t, 1, "proves that everything", nil, "repair", b.raw[0], "--assume", "aborted")
	b.act(t, 1, "use --accept-gap to continue without", nil, "repair", b.raw[0])
	b.act(t, 0, "recovers from the remaining outputs", nil, "repair", b.raw[0], "--accept-gap")
	f.awaitReady(t)
	b.produce(t, b.everywhere("d", 5)...)
	b.awaitHandledSince(t, "d")
	f.term(t)
	require.Zero(t, b.sumOf(t, `select count(*) from dedup_gap`), "what retention took is no gap")
	after := map[place]int{}
	for _, out := range b.observeOnly(t).Outputs {
		after[out.Origin]++
	}
	for _, out := range before {
		require.LessOrEqual(t, after[out.Origin], 1, "%s", out.Origin)
	}
}
