package integration

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// repeating is a load of repeats on two servers, most of which Redis answers, with what
// each caller was told.
type repeating struct {
	b       *bundle
	servers [2]atomic.Pointer[filter]
	stop    atomic.Bool
	calls   sync.WaitGroup

	mu     sync.Mutex
	told   []toldRepeat
	unsure map[string]int // calls without an answer, by key
	failed error
}

// toldRepeat is an answer.
type toldRepeat struct {
	key    string
	by     *filter
	at     time.Time
	hot    bool
	status string
	drift  bool // as it was told
	other  bool // another payload than the first was sent
}

const (
	repeatedKeys = 12
	repeaters    = 8
	loadScope    = "acme:load"
)

func newRepeating(t *testing.T) *repeating {
	t.Helper()
	r := &repeating{b: newBundle(t, setup{}), unsure: map[string]int{}}
	for i := range r.servers {
		r.servers[i].Store(r.b.serve(t))
	}
	for i := range repeatedKeys {
		require.Equal(t, "NEW", r.servers[0].Load().check(t, "", loadScope, fmt.Sprint("known-", i), shaOne).verdict())
	}
	for n := range repeaters {
		r.calls.Go(func() { r.caller(t.Context(), n) })
	}
	t.Cleanup(func() { r.stop.Store(true); r.calls.Wait() })
	return r
}

// caller asks about keys that are known, now and then with another payload, and about
// new ones that another caller asks about at the same time.
func (r *repeating) caller(ctx context.Context, n int) {
	for i := 0; !r.stop.Load() && ctx.Err() == nil; i++ {
		key, sha := fmt.Sprint("known-", (n+i)%repeatedKeys), shaOne
		switch {
		case i%11 == 5:
			sha = shaTwo
		case i%7 == 3:
			key = fmt.Sprintf("new-%d-%d", n/2, i)
		}
		by := r.servers[(n+i)%2].Load()
		a, err := by.post(ctx, checkPath, "", map[string]any{"scope": loadScope, "key": key, "payloadSha256": sha})
		r.mu.Lock()
		switch {
		case err != nil || a.status == http.StatusServiceUnavailable:
			r.unsure[key]++
		case a.status != http.StatusOK:
			r.failed = errors.Join(r.failed, fmt.Errorf("asking about %s: %d %v", key, a.status, a.body))
		default:
			r.told = append(r.told, toldRepeat{
				key: key, by: by, at: time.Now(), hot: a.body["answeredBy"] == "hot", status: fmt.Sprint(a.body["status"]),
				drift: a.body["payloadHashDrift"] == true, other: sha == shaTwo,
			})
		}
		r.mu.Unlock()
	}
}

// awaitCounted returns when PostgreSQL has counted repeats that a server's Redis
// answered, and some more are held.
func (f *filter) awaitCounted(t *testing.T) {
	t.Helper()
	f.awaitMetric(t, "dedup_hot_repeats_total", []string{`outcome="counted"`}, func(n float64) bool { return n > 0 })
	f.awaitMetric(t, "dedup_hot_repeats_held", nil, func(n float64) bool { return n > 0 })
}

// killOne ends a server without a word while it answers, starts it again, and lets the
// load go on until that one answers by Redis too. It returns a moment up to which the
// killed one had its repeats counted, unasked.
func (r *repeating) killOne(t *testing.T) (killed *filter, counted time.Time) {
	t.Helper()
	killed = r.servers[1].Load()
	killed.awaitCounted(t)
	counted = time.Now()
	told, err := killed.metric(t.Context(), "dedup_hot_repeats_total", `outcome="answered"`)
	require.NoError(t, err)
	killed.awaitMetric(t, "dedup_hot_repeats_total", []string{`outcome="counted"`}, func(n float64) bool { return n >= told })
	killed.kill(t)
	r.servers[1].Store(r.b.serve(t))
	r.servers[1].Load().awaitCounted(t)
	r.stop.Store(true)
	r.calls.Wait()
	return killed, counted
}

// judge looks for wrong verdicts, and for counts that are lost of more than what the
// killed server answered since its last ones.
func (r *repeating) judge(t *testing.T, killed *filter, counted time.Time) (faults []string) {
	t.Helper()
	news, seen, hot, mayLose := map[string]int{}, int64(0), 0, int64(0)
	for i := range r.told {
		a := &r.told[i]
		if a.hot {
			hot++
		}
		switch {
		case a.status == "NEW":
			news[a.key]++
			if strings.HasPrefix(a.key, "known") || news[a.key] > 1 {
				faults = append(faults, "law 2: NEW for "+a.key+" again")
			}
			continue
		case a.drift != a.other:
			faults = append(faults, fmt.Sprintf("%s with another payload (%t) is a drift: %t", a.key, a.other, a.drift))
		}
		seen++
		if a.hot && a.by == killed && a.at.After(counted) {
			mayLose++
		}
	}
	unsure := int64(0)
	for _, n := range r.unsure {
		unsure += int64(n)
	}
	counts := r.b.sumOf(t, `select sum(retry_count)::bigint from dedup_ledger where scope = $1`, loadScope)
	accounts := r.b.sumOf(t, `select sum(count)::bigint from dedup_hour where scope = $1 and status in ('SEEN', 'DRIFT')`, loadScope)
	t.Logf("%d answers, %d of them by Redis, %d calls without one; %d SEEN told, %d counted, %d may be lost", len(r.told), hot, unsure, seen, counts, mayLose)
	require.Positive(t, hot)
	switch {
	case counts != accounts:
		faults = append(faults, fmt.Sprintf("the rows have %d repeats, the accounts %d", counts, accounts))
	case counts < seen-mayLose:
		faults = append(faults, fmt.Sprintf("lost: %d repeats were told, %d counted, and %d may be lost", seen, counts, mayLose))
	case counts > seen+unsure:
		faults = append(faults, fmt.Sprintf("counted twice: %d repeats were told, %d counted, and %d have no answer", seen, counts, unsure))
	}
	return faults
}

// end stops both servers, so that all is counted.
func (r *repeating) end(t *testing.T) {
	t.Helper()
	require.NoError(t, r.failed)
	for i := range r.servers {
		r.servers[i].Load().term(t)
	}
}

// TestServeKilledUnderLoad: killed while Redis answers its callers, a server loses
// only counts since its last flush, and no verdict is wrong.
func TestServeKilledUnderLoad(t *testing.T) {
	t.Parallel()
	r := newRepeating(t)
	killed, counted := r.killOne(t)
	r.end(t)
	require.Empty(t, r.judge(t, killed, counted))
}

// TestServeStoppedUnderLoad: none is lost.
func TestServeStoppedUnderLoad(t *testing.T) {
	t.Parallel()
	r := newRepeating(t)
	stopped := r.servers[1].Load()
	stopped.awaitCounted(t)
	stopped.term(t)
	r.servers[1].Store(r.b.serve(t))
	r.servers[1].Load().awaitCounted(t)
	r.stop.Store(true)
	r.calls.Wait()
	r.end(t)
	require.Empty(t, r.judge(t, nil, time.Time{}))
}

// TestServeKilledUnderLoadControl: counts that PostgreSQL does not keep are missed.
//
//suite:full
func TestServeKilledUnderLoadControl(t *testing.T) {
	t.Parallel()
	r := newRepeating(t)
	text := ask[string](t, r.b, `select pg_get_functiondef('dedup_repeats'::regproc)`)
	const adds = "set retry_count = l.retry_count + x.n"
	require.Equal(t, 1, strings.Count(text, adds))
	r.b.asOwner(t, strings.Replace(text, adds, "set retry_count = l.retry_count + x.n * 0", 1))
	killed, counted := r.killOne(t)
	r.end(t)
	require.NotEmpty(t, r.judge(t, killed, counted))
}
