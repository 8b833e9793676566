package admin

import (
	"bytes"
	"cmp"
	"math"
	"slices"
)

// digest identifies a record by what a mirror keeps of it. Its offset is not among that.
type digest [16]byte

// place orders the records of a partition across failovers.
type place struct {
	era    int // 0 for the topic to retire, -1 for the one that it had replaced, and so on
	offset int64
}

// beforeAll precedes every place.
var beforeAll = place{era: math.MinInt}

func (p place) compare(other place) int {
	return cmp.Or(cmp.Compare(p.era, other.era), cmp.Compare(p.offset, other.offset))
}

// trace shows that a record of the old partition was processed. For a raw record it is the
// output, and for a file it stands for all of its parts.
type trace struct {
	id     digest
	at     place // on the old cluster
	millis int64 // the record's timestamp
	epoch  int32

	delivered bool // it is in clean, or for a file in raw or clean
	// inOrder is true if the trace is in the one partition that gets all deliveries. That
	// partition is mirrored in order, so it lacks no delivery that came before.
	inOrder     bool
	afterBackup bool // the ledger may never have known the record before it
	invalid     bool
	afterHole   bool // the offset before it has no trace
	paired      bool
}

// keepAll is a number of traces that is never reached.
const keepAll = math.MaxInt / 4

// traces holds the newest traces of a partition, because a delivery settles all that came before
// it. They are chosen by timestamp, so a record shows whether its trace can have been dropped.
type traces struct {
	all    []trace
	keep   int
	floor  int64 // traces with an earlier timestamp are dropped, unless they are afterBackup
	trimAt int
}

func newTraces(keep int) traces {
	return traces{keep: keep, floor: math.MinInt64, trimAt: 2 * keep}
}

func (ts *traces) drops(t trace) bool { return t.millis < ts.floor && !t.afterBackup }

func (ts *traces) add(t trace) {
	if ts.drops(t) {
		return
	}
	ts.all = append(ts.all, t)
	if len(ts.all) >= ts.trimAt {
		ts.trim()
	}
}

func (ts *traces) trim() {
	var times []int64
	for i := range ts.all {
		if !ts.all[i].afterBackup {
			times = append(times, ts.all[i].millis)
		}
	}
	if len(times) > ts.keep {
		slices.Sort(times)
		ts.floor = times[len(times)-ts.keep]
		ts.all = slices.DeleteFunc(ts.all, ts.drops)
	}
	ts.trimAt = 2 * max(ts.keep, len(ts.all))
}

// index prepares the traces for find. It merges those that were read twice.
func (ts *traces) index() {
	slices.SortFunc(ts.all, func(a, b trace) int { return cmp.Or(a.at.compare(b.at), compareTraces(a, b)) })

	merged := ts.all[:0]
	for _, t := range ts.all {
		t.afterHole = t.at.offset > 0
		if len(merged) == 0 {
			merged = append(merged, t)
			continue
		}

		before := &merged[len(merged)-1]
		if compareTraces(*before, t) == 0 {
			before.delivered = before.delivered || t.delivered
			before.inOrder = before.inOrder || t.inOrder
			continue
		}
		if before.at.era == t.at.era {
			t.afterHole = t.at.offset > before.at.offset+1
		}
		merged = append(merged, t)
	}

	ts.all = merged
	slices.SortFunc(ts.all, compareTraces)
}

func compareTraces(a, b trace) int {
	return cmp.Or(bytes.Compare(a.id[:], b.id[:]), a.at.compare(b.at))
}

// find returns the traces of such a record from a place on, in their order.
func (ts *traces) find(id digest, from place) []trace {
	first, _ := slices.BinarySearchFunc(ts.all, trace{id: id, at: from}, compareTraces)
	end, _ := slices.BinarySearchFunc(ts.all, trace{id: id, at: place{era: math.MaxInt}}, compareTraces)
	return ts.all[first:end]
}
