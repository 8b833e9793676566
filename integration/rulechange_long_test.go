//go:build long

package integration

import (
	"context"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Every order is sent to all partitions at once and again later, while filters with two sets
// of rules replace each other.
func TestRuleChangesUnderLoad(t *testing.T) {
	t.Parallel()
	const partitions, later = 4, 300
	b := newBundle(t, setup{Partitions: partitions})
	other := b.withRules(t, "  - {match: \"acme:*\", with_date: true, namespace: b2b}\n")
	filters := []*filter{b.start(t, 0, oneSession), b.start(t, 1, oneSession), other.launch(t, 2, oneSession), other.launch(t, 3, oneSession)}

	var orders atomic.Int64
	sending, stop := context.WithCancel(t.Context())
	defer stop()
	done := make(chan error, 1)
	go func() {
		var err error
		for tick := time.Tick(20 * time.Millisecond); err == nil && sending.Err() == nil; <-tick {
			var records []*kgo.Record
			for range 5 {
				n := int(orders.Add(1))
				for p := range partitions {
					records = append(records, b.record(&in(p, order("acme:edi", strconv.Itoa(n), 5))[0]))
				}
				records = append(records, b.record(&in(n%partitions, order("acme:edi", strconv.Itoa(max(1, n-later)), 5))[0]))
			}
			err = b.client.ProduceSync(t.Context(), records...).FirstErr()
		}
		done <- err
	}()
	awaitMoreRows := func() {
		b.awaitSQL(t, `select count(*) >= $1 from dedup_ledger`, orders.Load()+later)
	}
	for _, next := range []*bundle{other, b, other, b} {
		awaitMoreRows()
		next.command(t, nil, "config", "activate")
	}
	awaitMoreRows()
	stop()
	require.NoError(t, <-done)
	b.awaitDrained(t)

	copies := map[string]int{}
	for _, r := range b.committedIn(t, b.clean...) {
		copies[string(r.Value)]++
	}
	for value, n := range copies {
		require.Equal(t, 1, n, "doubled: %s", value)
	}
	require.Len(t, copies, int(orders.Load()), "orders in clean")
	require.Len(t, b.committedIn(t, b.duplicates), partitions*len(copies))
	require.EqualValues(t, 2, b.sumOf(t, `select count(distinct scope) from dedup_ledger`), "both rules made keys")
	require.Zero(t, b.sumOf(t, `
		select count(*) from dedup_ledger d, lateral (select count(*) as n from dedup_action a where a.kind = 'config.activate' and a.at < d.first_seen_at) x
		where (d.scope = 'acme:b2b') <> (x.n % 2 = 1)`), "rows made by rules that were not active")
	t.Logf("%d records, %d orders, 0 doubled", (partitions+1)*len(copies), len(copies))
	for _, f := range filters {
		f.term(t)
	}
}

// The backup has neither the activation nor the rows of either rules.
func TestRestoreKeepsTheKeysOfReplacedRules(t *testing.T) {
	t.Parallel()
	forRestores(t, setup{Partitions: 1, Flows: plainKeys}, func(t *testing.T, o *operated, backUp func() func()) {
		restore := backUp()
		before, after := in0(order("acme:edi", "1", 5)), in0(order("acme:edi", "2", 5))
		require.Equal(t, []string{"NEW"}, o.verdictsOf(t, before))
		o.changeRules(t, plainKeys, movedKeys)
		require.Equal(t, []string{"SEEN", "NEW"}, o.verdictsOf(t, before, after))
		restore()
		require.Equal(t, []string{"SEEN", "SEEN"}, o.verdictsOf(t, before, after))
		rows := ask[string](t, o.bundle, `select string_agg(scope || ' ' || retry_count, ',' order by scope) from dedup_ledger`)
		require.Equal(t, []string{"acme:b2b 1", "acme:edi 2"}, strings.Split(rows, ","))
	})
}
