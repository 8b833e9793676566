//go:build long

package integration

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// With a slow standby every commit takes long, and so does each turn with a busy scope's lock.
// A session that gives up on the lock drops its batch and fetches it again.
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
