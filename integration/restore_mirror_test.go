package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// Without a mirror of clean, a missing output does not prove an abort.
//
//suite:full
func TestRetireWithoutMirroredOutputs(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	old := b.crashWithUnknownOutcome(t)
	b.recreate(t, b.raw[0], b.clean[0])
	b.act(t, 1, "cannot tell whether", nil, "topics", "retire", old)
	b.act(t, 0, "offsets from 20 on", nil, "topics", "retire", old, "--assume", "aborted", "--dry-run")
	b.act(t, 0, "is committed", nil, "topics", "retire", old, "--assume", "committed")
	require.Zero(t, b.sumOf(t, `select count(*) from dedup_gap`))
}

// The mirror copied all of raw, but not the end of clean, or nothing of it.
//
//suite:full
func TestRetireWithALaggingMirror(t *testing.T) {
	t.Parallel()
	for _, copied := range []int{20, 0} {
		t.Run(fmt.Sprint(copied, " in clean"), func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Hub: true, Partitions: 1})
			b.produce(t, distinctOrders("a", 30)...)
			f := b.start(t, 0, oneSession)
			b.awaitDrained(t)
			f.term(t)
			old := ask[string](t, b, `select topic || '@' || topic_id from dedup_position where not intake`)
			records := append(b.committedIn(t, b.raw[0]), b.committedIn(t, b.clean[0])[:copied]...)
			b.recreate(t, b.raw[0], b.clean[0])
			b.copyIn(t, records, false)
			b.act(t, 1, fmt.Sprintf("cannot tell whether records %d..29", copied), nil, "topics", "retire", old)
			b.act(t, 0, fmt.Sprintf("%d offsets from %d on", 30-copied, copied), nil, "topics", "retire", old, "--assume", "aborted")
			b.start(t, 0, oneSession)
			b.awaitDrained(t)
			b.requireClean(t, 30)
			require.Empty(t, b.committedIn(t, b.duplicates), "records that were judged again")
		})
	}
}

// Messages that crashWithUnknownOutcome leaves in each state.
const (
	savedCommits   = 20
	unsavedCommits = 59
	neverCommitted = 300
)

// crashWithUnknownOutcome leaves a position whose range from the committed to the
// decided offset holds both committed and uncommitted messages. It returns
// RAW@TOPIC-ID.
func (b *bundle) crashWithUnknownOutcome(t *testing.T) string {
	t.Helper()
	b.produce(t, distinctOrders("saved", savedCommits)...)
	// Many transaction markers make clean's offsets differ from a mirror's.
	f := b.start(t, 0, oneSession, "DEDUP_PROCESSOR_BATCH_RECORDS=1")
	b.awaitDrained(t)
	f.term(t)
	outputs := ask[string](t, b, `select outputs::text from dedup_position where not intake and partition = 0`)
	b.produce(t, distinctOrders("unsaved", unsavedCommits)...)
	f = b.start(t, 0, oneSession)
	b.awaitDrained(t)
	f.term(t)

	b.asOwner(t, `create table proceed (); grant select on proceed to public;
		create function stall() returns trigger language plpgsql as
		'begin while not exists (select from proceed) loop perform pg_sleep(0.05); end loop; return null; end';
		create trigger stall after insert on dedup_ledger execute function stall()`)
	b.produce(t, distinctOrders("never", neverCommitted)...)
	f = b.launch(t, 0, oneSession)
	b.awaitSQL(t, `select count(*) > 0 from pg_stat_activity where datname = current_database() and wait_event = 'PgSleep'`)
	f.freeze(t)
	b.asOwner(t, `insert into proceed default values`)
	b.awaitSQL(t, `select d_offset > w_offset from dedup_position where not intake and partition = 0`)
	f.kill(t)
	b.asOwner(t, `update dedup_position set w_offset = $1, outputs = $2::text::jsonb where not intake and partition = 0`, savedCommits, outputs)
	return ask[string](t, b, `select topic || '@' || topic_id from dedup_position where not intake and partition = 0`)
}

// failOver follows the runbook on the new cluster and requires each message to be in
// clean once.
func (b *bundle) failOver(t *testing.T, old string, startFirst bool) {
	t.Helper()
	var doctor result
	if startFirst {
		f := b.launch(t, 0, oneSession)
		b.awaitBlockedOrDrained(t, f, "predecessor")
		doctor = b.try(t, nil, "doctor")
	}
	b.act(t, 0, "retired", nil, "topics", "retire", old)
	if !startFirst {
		b.start(t, 0, oneSession)
	}
	b.awaitDrained(t)
	keys := map[string]bool{}
	for _, r := range b.committedIn(t, b.clean...) {
		keys[header(r, "dedup-key")] = true
	}
	b.requireClean(t, savedCommits+unsavedCommits+neverCommitted)
	require.Len(t, keys, savedCommits+unsavedCommits+neverCommitted)
	if startFirst {
		require.Equal(t, 1, doctor.code)
		require.Contains(t, doctor.stdout, "dedup topics retire "+old)
	}
}

//suite:full
func TestFailoverToMirroredTopics(t *testing.T) {
	t.Parallel()
	for name, startFirst := range map[string]bool{"start first": true, "retire first": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Hub: true, Partitions: 2})
			old := b.crashWithUnknownOutcome(t)
			// The stored output offset is meaningless on the mirror. Here it is the log end.
			b.asOwner(t, `update dedup_position set outputs = jsonb_set(outputs, array[$1, '0'], to_jsonb($2::int)) where not intake and partition = 0`,
				b.clean[0], savedCommits+unsavedCommits)
			records := b.committedIn(t, b.raw[0], b.clean[0])
			b.recreate(t, b.raw[0], b.clean[0])
			b.copyIn(t, records, false)
			b.failOver(t, old, startFirst)
		})
	}
}
