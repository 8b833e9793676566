//go:build long

package integration

import (
	"fmt"
	"testing"
)

// TestPositionsLost: PostgreSQL is put back to a time before the partitions had
// their rows. The group's offsets are ours all the same: everything is learned.
func TestPositionsLost(t *testing.T) {
	t.Parallel()
	for name, running := range map[string]bool{"under a running filter": true, "between": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2})
			copied := b.copyData(t, pg)
			f := b.start(t, 0)
			lost := b.forgotten(t)
			if !running {
				f.term(t)
			}
			b.putBack(t, pg, copied)
			b.produce(t, b.everywhere("b", 25)...)
			if !running {
				f = b.start(t, 0)
			}
			b.judgeLearned(t, f, lost)
		})
	}
}

// TestPostgresPutBackBetween: the same while the filter is stopped or killed, with
// the group's offset ours and with one that another tool set.
func TestPostgresPutBackBetween(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		end   func(*filter, *testing.T)
		reset func(*bundle, *testing.T)
	}{
		"stopped":                             {end: (*filter).term},
		"killed":                              {end: (*filter).kill},
		"stopped, offset set to the start":    {(*filter).term, resets["to the start"].do},
		"killed, offset deleted":              {(*filter).kill, resets["deleted"].do},
		"stopped, offset set to where it was": {(*filter).term, resets["to the current one"].do},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2})
			f := b.start(t, 0)
			b.produce(t, b.everywhere("a", 20)...)
			b.awaitOutputs(t)
			copied := b.copyData(t, pg)
			lost := b.forgotten(t)
			c.end(f, t)
			b.putBack(t, pg, copied)
			if c.reset != nil {
				b.vacate(t)
				c.reset(b, t)
			}
			b.produce(t, append(b.everywhere("b", 25), b.everywhere("a", 20)...)...)
			b.judgeLearned(t, b.start(t, 0), lost)
		})
	}
}

// TestMarkersAreNoGap: senders use transactions, and abort some. What PostgreSQL
// lost is learned over their markers and aborted records, and none of it is taken
// for records without an output.
func TestMarkersAreNoGap(t *testing.T) {
	t.Parallel()
	b, pg := bundleOnOwnPostgres(t, setup{Partitions: 2})
	f := b.start(t, 0)
	b.produceTransaction(t, true, b.everywhere("a", 5)...)
	b.awaitOutputs(t)
	copied := b.copyData(t, pg)
	for i := range 4 {
		b.produceTransaction(t, i%2 == 0, b.everywhere(fmt.Sprint("b", i), 3)...)
	}
	b.awaitOutputs(t)
	f.term(t)
	b.putBack(t, pg, copied)
	b.produce(t, b.everywhere("c", 3)...)
	b.judgeLearned(t, b.start(t, 0), float64(2*len(b.everywhere("b", 3))))
}
