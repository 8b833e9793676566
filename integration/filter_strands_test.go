package integration

import (
	"context"
	"fmt"
	"strconv"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
)

// Until two statements have met, each waits a little for another one. A sequence notes that, whether they commit or not.
const noteOverlaps = `
create sequence overlap;
grant all on sequence overlap to public;
create function note_overlap() returns trigger language plpgsql as $$
begin
    perform pg_advisory_xact_lock_shared(7, 7);
    for i in 1..20 loop
        exit when (select is_called from public.overlap);
        if (select count(*) from pg_locks l join pg_database d on d.oid = l.database
            where d.datname = current_database() and l.locktype = 'advisory' and l.classid = 7 and l.objid = 7) > 1 then
            perform nextval('public.overlap');
        end if;
        perform pg_sleep(0.01);
    end loop;
    return null;
end $$;
create trigger note_overlap after insert on dedup_hour for each statement execute function note_overlap()`

// One session has two statements in PostgreSQL, and a lock that stops one of them stops only its partition.
//
//suite:full
func TestOneSessionRegistersTwoChunksAtOnce(t *testing.T) {
	t.Parallel()
	const each = 60
	b := newBundle(t, setup{Partitions: 2})
	backlog := func(first int) {
		var messages []message
		for n := range 2 * each {
			tenant := n % 2
			id := strconv.Itoa(first + n/4) // each comes twice
			messages = append(messages, sentTo(0, int32(tenant), order(fmt.Sprintf("tenant%d:edifact", tenant), id, 5)))
		}
		b.produce(t, messages...)
	}
	env := []string{"GOMAXPROCS=2", "DEDUP_PROCESSOR_SESSIONS=1", "DEDUP_PROCESSOR_BATCH_RECORDS=20", "DEDUP_PROCESSOR_CHUNK_RECORDS=5"}

	b.asOwner(t, noteOverlaps)
	backlog(0)
	f := b.start(t, 0, env...)
	b.check(t)
	require.EqualValues(t, 1, b.sumOf(t, "select is_called::int from overlap"), "no two statements met")
	f.term(t)

	holder, err := pgx.Connect(t.Context(), b.db.AdminURL)
	require.NoError(t, err)
	defer holder.Close(context.WithoutCancel(t.Context()))
	_, err = holder.Exec(t.Context(), `begin; select from dedup_scope where scope = 'tenant1:edifact' for update`)
	require.NoError(t, err)
	backlog(each)
	f = b.start(t, 0, env...)
	b.track(t).awaitCount(t, 3*each)
	f.awaitLog(t, "a ledger scope is locked")

	_, err = holder.Exec(t.Context(), "rollback")
	require.NoError(t, err)
	b.check(t)
	require.Equal(t, map[string]int{"NEW": 2 * each, "SEEN": 2 * each}, b.statuses(t))
	f.term(t)
	b.checkStopped(t)
}
