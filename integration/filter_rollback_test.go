package integration

import (
	"context"
	"fmt"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// resendingPartner sends each order twice, until stop returns the number of orders.
type resendingPartner struct {
	orders atomic.Int64
	stop   func() int
}

func (b *bundle) startResending(t *testing.T) *resendingPartner {
	t.Helper()
	sending, cancel := context.WithCancel(t.Context())
	t.Cleanup(cancel)
	p, done := &resendingPartner{}, make(chan error, 1)
	go func() {
		var err error
		for tick := time.Tick(50 * time.Millisecond); err == nil && sending.Err() == nil; <-tick {
			m := in0(order("acme:edi", strconv.FormatInt(p.orders.Add(1), 10), 5))
			err = b.client.ProduceSync(t.Context(), b.record(&m), b.record(&m)).FirstErr()
		}
		done <- err
	}()

	p.stop = func() int {
		cancel()
		require.NoError(t, <-done)
		return int(p.orders.Load())
	}
	return p
}

// The steps are those of "Roll back" in docs/engineer/change-the-rules.md.
//
//suite:full
func TestARollbackOfFlowsUnderTraffic(t *testing.T) {
	t.Parallel()
	const rule = `  - {match: "acme:edi", window: %dd}` + "\n"
	b := newBundle(t, setup{Partitions: 1, Flows: `- {match: "acme:edi", window: 10d}`})
	f := b.start(t, 0, oneSession)
	partner := b.startResending(t)

	const daysSQL = `select extract(day from expires_at - first_seen_at)::integer from dedup_ledger where key like '%/' || $1::text`
	requireWindow := func(days int) {
		t.Helper()
		next := strconv.FormatInt(partner.orders.Load()+1, 10)
		b.awaitSQL(t, "select exists ("+daysSQL+")", next)
		require.Equal(t, days, ask[int](t, b, daysSQL, next))
	}
	restartWith := func(file *bundle) {
		t.Helper()
		f.term(t)
		f = file.start(t, 0, oneSession)
	}
	requireWindow(10)

	t.Log("a new file is activated, and the failed rollout brings the old one back")
	b.withRules(t, fmt.Sprintf(rule, 20)).command(t, nil, "config", "activate", "--reason", "why")
	requireWindow(20)
	restartWith(b)
	f.awaitLog(t, "window is 10d here and 20d in the active rules")
	requireWindow(20)

	t.Log("the operator rolls back")
	require.Contains(t, b.command(t, nil, "config", "activate", "--dry-run"), "window is 10d here and 20d")
	requireWindow(20)
	b.command(t, nil, "config", "activate", "--reason", "roll back")
	requireWindow(10)

	t.Log("an edit takes effect only when it is activated")
	edited := b.withRules(t, fmt.Sprintf(rule, 30))
	restartWith(edited)
	f.awaitLog(t, "window is 30d here and 10d in the active rules")
	requireWindow(10)
	require.Regexp(t, `warn +rules .*window is 30d here`, edited.try(t, nil, "doctor").stdout)
	edited.command(t, nil, "config", "activate", "--reason", "a longer window")
	requireWindow(30)
	require.NotContains(t, edited.try(t, nil, "doctor").stdout, "window is")

	api := b.serve(t)
	api.awaitLog(t, "window is 10d here and 30d in the active rules")
	api.term(t)

	orders := partner.stop()
	b.awaitDrained(t)
	b.requireClean(t, orders)
	require.Len(t, b.committedIn(t, b.duplicates), orders)
}
