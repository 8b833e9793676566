//go:build long

package integration

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"
)

// resendAfter is how many keys later each key is sent a second time.
const resendAfter = 100

// resenders send new keys, and each once more, until they are stopped.
type resenders struct {
	next, claimed atomic.Int64
	stopped       atomic.Bool
	callers       sync.WaitGroup

	mu   sync.Mutex
	news map[string][]string // the attempts that were told NEW, by key
	errs []error
}

func startResenders(t *testing.T, servers ...*filter) *resenders {
	t.Helper()
	r := &resenders{news: map[string][]string{}}
	for i := range 8 {
		r.callers.Go(func() {
			for !r.stopped.Load() {
				n := r.next.Add(1)
				r.send(t.Context(), servers[i%2], n+resendAfter, "first")
				r.send(t.Context(), servers[(i+1)%2], n, "again")
			}
		})
	}
	t.Cleanup(r.stop)
	return r
}

func (r *resenders) stop() {
	r.stopped.Store(true)
	r.callers.Wait()
}

func (r *resenders) send(ctx context.Context, f *filter, n int64, attempt string) {
	key := fmt.Sprint("hdr:", n)
	a, err := f.post(ctx, checkPath, "", map[string]any{"scope": "acme:rest", "key": key, "payloadSha256": shaOne, "attempt": attempt})
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case err != nil || a.status != http.StatusOK:
		r.errs = append(r.errs, errors.Join(err, fmt.Errorf("%s: %v", key, a.body)))
	case a.verdict() == "NEW":
		r.news[key] = append(r.news[key], attempt)
		if a.body["answeredBy"] == "hot" {
			r.claimed.Add(1)
		}
	}
}

// goOn waits until Redis has said NEW so often that what it knew before has been sent
// again, and is how many keys were NEW twice by then.
func (r *resenders) goOn(t *testing.T) (twice int) {
	t.Helper()
	goal := r.claimed.Load() + 3*resendAfter
	until(t, "NEW by Redis", func(context.Context) (bool, error) { return r.claimed.Load() >= goal, nil })
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, attempts := range r.news {
		twice += len(attempts) - 1
	}
	return twice
}

// TestFastRedisLoses: FLUSHALL, and a failover to a replica that lacks the last writes,
// under load over two processes. Keys are NEW twice, which is what fast tolerates; but none
// is lost, and PostgreSQL ends with a row for every NEW and one live row per key.
func TestFastRedisLoses(t *testing.T) {
	t.Parallel()
	first, primary := ownRedis(t)
	second, replica := ownRedis(t)
	replicaOf(t, replica, first)
	d := startDetour(t, first.Addr())
	b := newBundle(t, setup{Flows: fastFlows, Redis: d.addr()})
	one, other := b.serve(t, "DEDUP_REDIS_CIRCUIT_OPEN=50ms"), b.serve(t, "DEDUP_REDIS_CIRCUIT_OPEN=50ms")
	r := startResenders(t, one, other)
	require.Zero(t, r.goOn(t), "NEW twice without a fault")

	require.NoError(t, primary.FlushAll(t.Context()).Err())
	flushed := r.goOn(t)
	require.Positive(t, flushed, "the fault was one")

	replicaOf(t, replica, nil)
	r.goOn(t)
	d.lead(second.Addr())
	require.NoError(t, first.Kill())
	twice := r.goOn(t)
	r.stop()
	require.NoError(t, errors.Join(r.errs...))
	one.term(t)
	other.term(t)

	rows, live := map[string][]string{}, map[string]int{}
	require.NoError(t, b.query(t.Context(), `select key, origin_attempt, (closed_at is null)::int from dedup_ledger`, func(row pgx.Rows) error {
		var key, attempt string
		var lives int
		err := row.Scan(&key, &attempt, &lives)
		rows[key], live[key] = append(rows[key], attempt), live[key]+lives
		return err
	}))
	require.Len(t, r.news, int(r.next.Load())+resendAfter, "every key was NEW for somebody")
	for key, attempts := range r.news {
		require.Subset(t, rows[key], attempts, "every NEW has its row: %s", key)
		require.Equal(t, 1, live[key], "one live row: %s", key)
	}
	require.True(t, ask[bool](t, b, `select sum(count) = (select count(*) from dedup_ledger) from dedup_hour where status = 'NEW'`))
	require.Contains(t, b.try(t, nil, "doctor", "--deep").stdout, "accepted twice in a fast flow")
	t.Logf("%d keys, each sent again %d keys later; NEW twice: %d by FLUSHALL, %d by the failover; PostgreSQL: %d live rows, %d closed as fast.doubled, 0 missing",
		len(r.news), resendAfter, flushed, twice-flushed, len(live), ask[int](t, b, `select count(*) from dedup_ledger where closed_by = 'fast.doubled'`))
}
