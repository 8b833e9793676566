package admin

import (
	"bytes"
	"cmp"
	"math"
	"slices"

	"dedupledger/ledger"
)

// digest identifies a record by what a mirror keeps of it. Its offset is not among that.
type digest [16]byte

// copied is a record of a mirrored raw or intake partition.
type copied struct {
	id     digest
	offset int64 // on this cluster
	millis int64
	isPart bool // its headers name its file and number, so an equal record is the same one
	keyed  bool // it has a header, such as dedup-key, that counts for its verdict but not for id
}

// trace shows that a record of the old partition was processed. For a raw record it is the
// output, and for a file it stands for all of its parts.
type trace struct {
	id digest
	at ledger.Position // on the old cluster
	// delivered is true in clean, or for a file in raw. That partition is mirrored in order, so
	// it lacks nothing that came before.
	delivered bool
	invalid   bool
	afterHole bool // the offset before it has no trace
}

// match says which records of a mirrored partition need not be judged again.
type match struct {
	skipped       int              // that many, from the first
	afterDelivery *ledger.Position // on the old cluster, after the last delivery among them; nil if none
	again         int              // later records that have a trace too
}

// matcher pairs records with traces in the order of both, so one trace stands for one record.
// It stops at the first record that it cannot account for.
type matcher struct {
	match
	traces  []trace // by id and offset
	expired int64   // retention may have deleted the outputs of records with an earlier timestamp

	last     int64 // the old offset of the last paired trace
	repeats  int64 // records since then that equal an earlier one
	doubtful bool  // the records after skipped count only if a delivery follows
}

// matchCopies sorts traces.
func matchCopies(records []copied, traces []trace, expired int64) match {
	slices.SortFunc(traces, func(a, b trace) int { return cmp.Compare(a.at.Offset, b.at.Offset) })
	traces = slices.CompactFunc(traces, func(a, b trace) bool { return a.at.Offset == b.at.Offset && a.id == b.id })
	next := int64(0)
	for i := range traces {
		traces[i].afterHole, next = traces[i].at.Offset > next, traces[i].at.Offset+1
	}
	slices.SortFunc(traces, compareTraces)

	m := &matcher{traces: traces, expired: expired, last: -1}
	for i := range records {
		if !m.take(&records[i]) {
			break
		}
		if !m.doubtful && m.repeats == 0 {
			m.skipped = i + 1
		}
	}
	for i := m.skipped; i < len(records); i++ {
		if m.find(records[i].id, 0) != nil {
			m.again++
		}
	}
	return m.match
}

func compareTraces(a, b trace) int {
	return cmp.Or(bytes.Compare(a.id[:], b.id[:]), cmp.Compare(a.at.Offset, b.at.Offset))
}

// find returns the first trace of such a record from an old offset on, or nil.
func (m *matcher) find(id digest, from int64) *trace {
	i, _ := slices.BinarySearchFunc(m.traces, trace{id: id, at: ledger.Position{Offset: from}}, compareTraces)
	if i == len(m.traces) || m.traces[i].id != id {
		return nil
	}
	return &m.traces[i]
}

// take reports whether the record can be accounted for.
func (m *matcher) take(rec *copied) bool {
	if rec.millis >= m.expired { // later records are as young, whatever their producers say
		m.expired = math.MinInt64
	}
	t := m.find(rec.id, m.last+1)
	if t == nil {
		return m.takeUntraced(rec)
	}
	// Repeats are a mirror's only if the old partition had no room for them.
	if room := t.at.Offset - m.last - 1; m.repeats > 0 && m.repeats <= room {
		return false
	}
	m.last, m.repeats = t.at.Offset, 0
	switch {
	case t.delivered:
		m.doubtful = false
		m.afterDelivery = &ledger.Position{Epoch: t.at.Epoch, Offset: t.at.Offset + 1}
	case mayBeTwins(rec, t):
		m.doubtful = true
	}
	return true
}

// mayBeTwins reports whether the trace may be that of a later, equal record:
//
//	a producer sends one message twice within a millisecond
//	the first is NEW and the second SEEN
//	the mirror has copied duplicates, but not the end of clean
func mayBeTwins(rec *copied, t *trace) bool {
	twinIsInvalidToo := t.invalid && !rec.keyed
	return t.afterHole && !rec.isPart && !twinIsInvalidToo
}

func (m *matcher) takeUntraced(rec *copied) bool {
	repeated := !m.doubtful && m.find(rec.id, 0) != nil // as by a mirror that has restarted
	switch {
	case repeated && rec.isPart:
	case repeated:
		m.repeats++
	case rec.millis < m.expired:
		m.doubtful = true
	default:
		return false
	}
	return true
}
