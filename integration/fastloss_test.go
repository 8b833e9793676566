package integration

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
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
