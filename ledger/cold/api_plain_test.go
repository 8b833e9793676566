package cold_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// table is what the rows and accounts of t1:api say, without times.
func (b *bundle) table() string {
	b.Helper()
	return b.one(`select concat_ws(E'\n',
		(select string_agg(format('%s %s/%s %s %s %s %s %s %s %s %s', d.key, d.retry_count, d.drift_count, d.expires_at - d.first_seen_at, d.h, d.origin_gate,
			d.origin_client, d.origin_attempt, encode(d.payload_sha256, 'hex'), d.source_service, d.flow), E'\n' order by d.key, d.first_seen_at)
		 from dedup_ledger d where d.scope = 't1:api'),
		(select string_agg(format('%s %s %s', s.key, s.status, s.origin_attempt), E'\n' order by s.key, s.seen_at) from dedup_sighting s where s.scope = 't1:api'),
		(select string_agg(format('%s %s %s %s', scope, status, count, bytes), E'\n' order by scope, status)
		 from (select scope, status, sum(count) count, sum(bytes) bytes from dedup_hour where scope = 't1:api' group by 1, 2) h),
		(select format('%s %s', gate, max_window) from dedup_scope where scope = 't1:api'))`)
}

// TestPlainCallsAreAsInChunks: calls one by one and the same calls beside one of
// another scope, which the function for chunks takes, get the same answers and leave
// the same tables. Keys come again as copies, as other payloads, as attempts of
// before, and behind the end of their windows.
func TestPlainCallsAreAsInChunks(t *testing.T) {
	t.Parallel()
	one, two := setup(t), setup(t)
	random := rand.New(rand.NewPCG(7, 17))
	plain := 0
	for n := range 400 / shrink {
		if n == 200/shrink {
			for _, b := range []*bundle{one, two} {
				b.older("90 minutes", "expires_at - interval '90 minutes'", "")
				b.exec(`update dedup_sighting set seen_at = seen_at - interval '90 minutes', row_first_seen_at = row_first_seen_at - interval '90 minutes'`)
			}
		}
		a := ask{
			key: fmt.Sprint("k", random.IntN(60/shrink)), payload: fmt.Sprint("p", random.IntN(2)),
			window: time.Duration(1+random.IntN(3)) * time.Hour,
		}
		a.attempt = fmt.Sprint([]string{"-", "of"}[random.IntN(2)], random.IntN(12), a.key)
		got, want := one.asked(a), two.asked(a, ask{scope: "t1:other", key: fmt.Sprint(n), attempt: fmt.Sprint("-", n)})
		require.Equal(t, want[0], got[0], "call %d: %+v", n, a)
		if got[0] == "NEW 0" {
			plain++
		}
	}
	require.Greater(t, plain, 60/shrink, "too few new keys to show anything")
	require.Equal(t, two.table(), one.table())
	// New keys do without the function for chunks, known ones do not.
	one.exec(`alter function dedup_call rename to dedup_call_away`)
	one.l = one.open(cold.Config{})
	require.Equal(t, []string{"NEW 0"}, one.asked(ask{key: "another", payload: "a", attempt: "1"}))
	_, err := one.l.RegisterRequests(t.Context(), []ledger.Request{ask{key: "another", payload: "a", attempt: "2"}.call()})
	require.Error(t, err)
}

// raceOfPlainCalls: many callers of few keys, each call by itself; it returns how
// many were NEW of each key, and the errors.
func raceOfPlainCalls(b *bundle, round int) (news map[string]int, failed []error) {
	b.Helper()
	const callers, keys = 12, 40
	b.asked(ask{scope: "t1:api", key: fmt.Sprint("first", round), attempt: "-first"}) // the scope knows its gate
	var (
		mu  sync.Mutex
		all sync.WaitGroup
	)
	news = map[string]int{}
	for caller := range callers {
		all.Go(func() {
			for k := range keys {
				key := fmt.Sprintf("r%d-k%d", round, k)
				a, err := b.l.RegisterRequests(b.Context(), []ledger.Request{ask{key: key, payload: "a", attempt: fmt.Sprint("-", caller, key)}.call()})
				mu.Lock()
				switch {
				case err != nil:
					failed = append(failed, err)
				case a.Results[0].Verdict == ledger.New:
					news[key]++
				}
				mu.Unlock()
			}
		})
	}
	all.Wait()
	return news, failed
}

func TestRacingPlainCalls(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for round := range 5 / shrink {
		news, failed := raceOfPlainCalls(b, round)
		require.Empty(t, failed)
		require.Len(t, news, 40)
		for key, n := range news {
			require.Equal(t, 1, n, key)
		}
	}
}

// TestWhatIsNotPlain: each is left to the function for chunks, and nothing is
// written on the way.
func TestWhatIsNotPlain(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.asked(ask{key: "seen", payload: "a", attempt: "1"})
	b.asked(ask{key: "ended", payload: "a", attempt: "1"})
	b.older("2 hours", "clock_timestamp()", "key = 'ended'")
	b.exec(`insert into dedup_scope (scope, gate, max_window) values ('t1:kafka', 1, 86400), ('t1:nobody', null, 86400)`)
	before := b.rows()
	for name, args := range map[string]string{
		"a scope that is not there":     `'t1:never', 't1:never', 1, 1, 'k', 60`,
		"a scope that Kafka feeds":      `'t1:kafka', 't1:kafka', 1, 1, 'k', 60`,
		"a scope without a gate":        `'t1:nobody', 't1:nobody', 1, 1, 'k', 60`,
		"a longer window than before":   `'t1:api', 't1:api', 1, 1, 'k', 3601`,
		"a key that lives":              `'t1:api', 't1:api', 1, dedup_digest('t1:api', 'seen'), 'seen', 60`,
		"a key whose window just ended": `'t1:api', 't1:api', 1, dedup_digest('t1:api', 'ended'), 'ended', 60`,
	} {
		for _, named := range []string{"false", "true"} {
			if name == "a key whose window just ended" && named == "false" {
				continue // its row is older than the look-back, which is an hour and the window
			}
			got := b.one(`select dedup_call_plain(` + args + `, sha256('a'), null, 'raw', null, 'gw', 'x', ` + named + `)`)
			require.Equal(t, "null", got, "%s, named %s", name, named)
		}
	}
	require.Equal(t, before, b.rows())
}

// The negative control: the plain function without the scope lock doubles keys.
//
//suite:full
func TestPlainCallsWithoutTheScopeLock(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const lock = "for no key update /* the scope lock */"
	text := b.one(`select pg_get_functiondef('dedup_call_plain'::regproc)`)
	require.Equal(t, 1, strings.Count(text, lock))
	b.exec(strings.Replace(text, lock, "", 1))
	b.l = b.open(cold.Config{})
	for round := range 20 {
		news, _ := raceOfPlainCalls(b, round)
		for _, n := range news {
			if n > 1 {
				return
			}
		}
	}
	require.Fail(t, "no key was NEW twice without the lock")
}
