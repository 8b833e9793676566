package outbox_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"dedupledger/integration/testbed"
	"dedupledger/outbox"
)

// serve starts a partner's server and returns its URL.
func serve(t *testing.T, handler http.HandlerFunc) string {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func (f fixture) putMany(partner string, n int) {
	testbed.Exec(f.t, f.pool, "select dedup_outbox_put($1, n::text, 'x') from generate_series(1, $2::int) n", partner, n)
}

func TestOutagePausesThePartnerAndKillsNothing(t *testing.T) {
	t.Parallel()
	var status, posts atomic.Int32
	status.Store(http.StatusNotFound)
	url := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		posts.Add(1)
		w.WriteHeader(int(status.Load()))
	})
	f := setup(t, outbox.Agreement{Partner: "a", Destination: outbox.Destination{URL: url}}, outbox.Agreement{Partner: "b", Destination: outbox.Destination{Dir: t.TempDir()}})
	f.putMany("a", 500)
	registry := prometheus.NewPedanticRegistry()
	relay := f.relayTo(outbox.RelayConfig{MaxAttempts: 2, Registerer: registry}, &outbox.Router{})
	require.NoError(t, relay.Drain(t.Context()))
	require.EqualValues(t, 25, posts.Swap(0), "the sends that were in progress")
	require.Equal(t, 1, testbed.Metrics(t, registry)["dedup_outbox_paused_partners"])

	f.put("b", "1")
	for range 5 {
		f.elapse(1)
		require.NoError(t, relay.Drain(t.Context()))
		require.EqualValues(t, 1, posts.Swap(0), "one probe")
	}
	require.Equal(t, map[string]int{"pending": 500, "sent": 1}, f.statuses())
	require.Equal(t, 1, testbed.Value[int](t, f.pool, "select sum(attempts - attempts_before_retry) from dedup_outbox where partner = 'a'"))
	require.GreaterOrEqual(t, testbed.Metrics(t, registry)["dedup_outbox_oldest_pending_seconds"], 5*24*3600)
	partners, err := outbox.ListPartners(t.Context(), f.pool)
	require.NoError(t, err)
	require.Equal(t, []any{true, "http.404", true, false}, []any{partners[0].Pending, partners[0].Failure, partners[0].PausedUntil != nil, partners[1].Pending})

	status.Store(http.StatusOK)
	f.elapse(1)
	require.NoError(t, relay.Drain(t.Context()))
	require.Equal(t, map[string]int{"sent": 501}, f.statuses())
	require.EqualValues(t, 500, posts.Load())
}

func TestRetryAfterPausesAllPartnersOfAURL(t *testing.T) {
	t.Parallel()
	var posts atomic.Int32
	url := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		if posts.Add(1) == 1 {
			w.Header().Set("Retry-After", "36000")
			w.WriteHeader(http.StatusTooManyRequests)
		}
	})
	f := setup(t, outbox.Agreement{Partner: "a"}, outbox.Agreement{Partner: "b"}, outbox.Agreement{Partner: "c", Destination: outbox.Destination{URL: url}},
		outbox.Agreement{Partner: "elsewhere", Destination: outbox.Destination{URL: url + "/other"}})
	f.putMany("a", 2)
	relay := f.relayTo(outbox.RelayConfig{PartnerWorkers: 2}, &outbox.HTTPSender{URL: url})
	require.NoError(t, relay.Drain(t.Context()))
	const paused = "select array_agg(partner order by partner) from dedup_outbox_agreement where retry_after > now() + '9 hours'"
	require.Equal(t, []string{"a", "b", "c"}, testbed.Value[[]string](t, f.pool, paused), "although the second send succeeded")
	for _, partner := range []string{"a", "b", "c"} {
		f.put(partner, "later")
	}
	require.NoError(t, relay.Drain(t.Context()))
	require.EqualValues(t, 2, posts.Load())

	_, err := outbox.Retry(t.Context(), f.pool, "a", "")
	require.NoError(t, err)
	require.NoError(t, relay.Drain(t.Context()))
	require.EqualValues(t, 4, posts.Load())
	f.elapse(1)
	require.NoError(t, relay.Drain(t.Context()))
	require.Equal(t, map[string]int{"sent": 5}, f.statuses())
}

func TestMessageThatFailsAloneBecomesDead(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a"})
	poison := f.put("a", "poison")
	relay := f.relay(outbox.RelayConfig{Workers: 1, MaxAttempts: 2}, func(_ context.Context, d *outbox.Delivery) error {
		if d.Key == poison {
			return &outbox.SendError{Code: "http.500", Pause: true}
		}
		return nil
	})
	for range 3 {
		require.NoError(t, relay.Drain(t.Context()))
		f.store("a", "healthy")
		f.elapse(1)
	}
	require.NoError(t, relay.Drain(t.Context()))
	f.expect(poison, outbox.Dead, "http.500", "http.500")
	require.Equal(t, map[string]int{"dead": 1, "sent": 3}, f.statuses())
}

// soapService answers 500 for the payload "bad", and for all while it is down.
type soapService struct {
	fixture
	relay *outbox.Relay
	down  atomic.Bool
	posts atomic.Int32
}

// newSOAPService has a relay with the default waits.
func newSOAPService(t *testing.T, a outbox.Agreement) *soapService {
	t.Helper()
	s := &soapService{fixture: setup(t, a)}
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		s.posts.Add(1)
		if body, _ := io.ReadAll(r.Body); string(body) == "bad" || s.down.Load() {
			w.WriteHeader(http.StatusInternalServerError)
		}
	})
	var err error
	s.relay, err = outbox.NewRelay(s.pool, &outbox.HTTPSender{URL: url}, outbox.RelayConfig{Logger: quiet})
	require.NoError(t, err)
	return s
}

func (s *soapService) add(n int, payload string) {
	testbed.Exec(s.t, s.pool, "select dedup_outbox_put('a', gen_random_uuid()::text, $2) from generate_series(1, $1::int)", n, []byte(payload))
}

// run relays for d of simulated time.
func (s *soapService) run(d time.Duration) {
	const step = 10 * time.Second
	for range d / step {
		s.pass(step)
		require.NoError(s.t, s.relay.Drain(s.t.Context()))
	}
}

func TestTwentyBadMessagesDoNotHoldUpAHundredGoodOnes(t *testing.T) {
	t.Parallel()
	for name, before := range map[string]func(*soapService){
		"put together": func(s *soapService) { s.add(20, "bad") },
		"failing already": func(s *soapService) {
			s.add(20, "bad")
			s.run(3 * time.Minute)
		},
		"put during a pause": func(s *soapService) {
			s.add(1, "bad")
			s.run(3 * time.Minute)
			s.add(19, "bad")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSOAPService(t, outbox.Agreement{Partner: "a"})
			before(s)
			s.add(100, "good")
			s.run(2 * time.Minute)
			require.Equal(t, map[string]int{"sent": 100, "pending": 20}, s.statuses())
		})
	}
}

func TestOrderedPartnerWaitsBehindABadMessage(t *testing.T) {
	t.Parallel()
	s := newSOAPService(t, outbox.Agreement{Partner: "a", Ordered: true})
	bad := s.put("a", "bad")
	s.add(5, "good")
	s.run(2 * time.Minute)
	require.Equal(t, map[string]int{"pending": 6}, s.statuses())
	s.ack(bad, "abandoned")
	s.run(time.Minute)
	require.Equal(t, map[string]int{"rejected": 1, "sent": 5}, s.statuses())
}

func TestTenMinuteOutageKillsNothing(t *testing.T) {
	t.Parallel()
	s := newSOAPService(t, outbox.Agreement{Partner: "a"})
	s.add(120, "good")
	s.down.Store(true)
	s.run(10 * time.Minute)
	require.Equal(t, map[string]int{"pending": 120}, s.statuses())
	require.Less(t, int(s.posts.Swap(0)), 120, "probes, not every message")
	s.down.Store(false)
	s.run(time.Minute)
	require.Equal(t, map[string]int{"sent": 120}, s.statuses())
	require.EqualValues(t, 120, s.posts.Load())
}

func TestDefaultsOutlastALongWeekend(t *testing.T) {
	t.Parallel()
	f := setup(t, outbox.Agreement{Partner: "a"})
	f.put("a", "1")
	relay, err := outbox.NewRelay(f.pool, outbox.SenderFunc(func(context.Context, *outbox.Delivery) error { return context.Canceled }),
		outbox.RelayConfig{Logger: quiet})
	require.NoError(t, err)
	var waited float64
	for f.statuses()["dead"] == 0 {
		waited += testbed.Value[float64](t, f.pool, "select coalesce(extract(epoch from due_at - (history -> -1 ->> 'at')::timestamptz), 0) from dedup_outbox")
		f.elapse(1)
		require.NoError(t, relay.Drain(t.Context()))
	}
	require.Greater(t, waited/3600, 4.5*24)
}
