package integration

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
)

func TestLockedScopeStopsOnlyItsPartitions(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 2})
	f := b.start(t, 0, "DEDUP_PROCESSOR_SESSIONS=1")
	send := func(n int) {
		id := strconv.Itoa(n)
		b.produce(t, sentTo(0, 0, order("locked:edifact", id, 5)), sentTo(0, 0, order("free:edifact", "after"+id, 5)), sentTo(0, 1, order("free:edifact", id, 5)))
	}
	send(0)
	k := b.track(t)
	k.awaitCount(t, 3)
	holder, err := pgx.Connect(t.Context(), b.db.AdminURL)
	require.NoError(t, err)
	defer holder.Close(context.WithoutCancel(t.Context()))
	_, err = holder.Exec(t.Context(), `begin; select from dedup_scope where scope = 'locked:edifact' for update`)
	require.NoError(t, err)
	for n := 1; n <= 3; n++ {
		send(n)
		k.awaitCount(t, 3+n)
	}
	f.awaitLog(t, "a ledger scope is locked")
	f.awaitReady(t)
	f.awaitMetric(t, "dedup_oldest_unprocessed_seconds", []string{`partition="0"`}, func(age float64) bool { return age > 0 })
	require.Equal(t, map[string]int{"NEW": 6}, b.statuses(t))
	require.Regexp(t, `locked:edifact.*\s+repair: .*pg_terminate_backend\(`+strconv.Itoa(int(holder.PgConn().PID())), b.try(t, nil, "doctor").stdout)

	_, err = holder.Exec(t.Context(), "rollback")
	require.NoError(t, err)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

// With a slow standby every commit takes long, and so does each turn with a busy scope's lock.
// A session that gives up on the lock drops its batch and fetches it again.
//
//suite:full
func TestSlowCommitsAreNoStuckLock(t *testing.T) {
	t.Parallel()
	const sessions, chunks = 2, 8
	b := newBundle(t, setup{Partitions: sessions})
	b.asOwner(t, `create function slow_commit() returns trigger language plpgsql as $$ begin perform pg_sleep(1.2); return null; end $$;
		create constraint trigger slow_commit after insert or update on dedup_hour initially deferred for each row execute function slow_commit()`)
	f := b.start(t, 0, "DEDUP_PROCESSOR_CHUNK_RECORDS=1")
	var messages []message
	for n := range sessions * chunks {
		messages = append(messages, sentTo(0, int32(n%sessions), order("acme:edifact", strconv.Itoa(n), 5)))
	}
	b.produce(t, messages...)
	b.check(t)
	require.LessOrEqual(t, strings.Count(f.text(t), "a ledger scope is locked"), sessions, "each session may need one attempt to learn the pace")
}

//suite:full
func TestDeadLetterOfAMistypedTenant(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, NoTopics: true})
	env := b.byTenant(t, "acme")
	b.command(t, env, "topics", "ensure", b.raw[0], "--scope", "acme")
	f := b.start(t, 0, env...)
	b.produce(t, cutOrder("amce:edifact", "1"), cutOrder("acme:edifact", "2"), order("acme:edifact", "3", 5))
	b.check(t)
	require.Equal(t, b.deadLetter+".unknown", b.outputOf(t, 0).Record.Topic)
	require.Equal(t, b.deadLetter+".acme", b.outputOf(t, 1).Record.Topic)
	f.term(t)
	b.checkStopped(t)
}

//suite:full
func TestDeletedCleanTopicLeavesTheAPIOpen(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 3, Flows: `- {match: "beta:both", entry: both}`})
	f := b.start(t, 0)
	b.produce(t, sentTo(0, 0, order("acme:edifact", "1", 5)))
	b.awaitOutputs(t)
	f.term(t)
	_, err := b.admin.DeleteTopic(t.Context(), b.clean[0])
	require.NoError(t, err)
	// Partition 0 has a group offset, 1 has only a waiting record, and 2 is empty.
	b.produce(t, sentTo(0, 0, order("acme:edifact", "2", 5)), sentTo(0, 1, order("acme:edifact", "3", 5)))
	const restart = `update dedup_position set known_by = 'an earlier server'`
	b.asOwner(t, restart)
	f = b.launch(t, 0)
	f.awaitHeld(t, b.raw[0]+"/0", "topics")
	until(t, "a verdict for another tenant", func(context.Context) (bool, error) {
		return f.check(t, "", "beta:both", "k", shaOne).verdict() == "NEW", nil
	})
	f.term(t)

	// A position that did lose a commit still closes the API.
	b.asOwner(t, restart+`, seq = 0, d_offset = 0, w_offset = 0`)
	f = b.launch(t, 0)
	f.awaitLog(t, "PostgreSQL may lack committed records of a blocked partition")
	b.awaitSQL(t, `select count(*) = 2 from dedup_position where known_by = dedup_server()`)
	require.Equal(t, "ledger.behind_kafka", f.check(t, "", "beta:both", "k2", shaOne).verdict())
}
