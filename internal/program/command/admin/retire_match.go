package admin

import (
	"cmp"
	"slices"

	"dedupledger/ledger"
)

// copied is a record of a mirrored raw or intake partition.
type copied struct {
	id     digest
	offset int64 // on this cluster
	millis int64
	isPart bool   // its headers name its file and number, so an equal record is the same one
	isFile bool   // it is in an intake topic
	keyed  bool   // it has a header, such as dedup-key, that counts for its verdict but not for id
	item   string // the address of its open item, if the mirror lacks that output
}

// match divides a mirrored partition into the records that are skipped and those that are judged.
type match struct {
	start         int64 // the offset after the last skipped record
	skipped       int
	afterDelivery *ledger.Position // on the old cluster, after the last skipped delivery; nil if none
	rest
}

// rest describes the records from the start on.
type rest struct {
	judged     int
	again      int   // those that have a trace
	delivered  int   // those whose trace is a delivery
	afterAgain int64 // the offset after the last of these
	inexact    bool  // the trace of one may have been dropped
	// barrier says why no delivery can settle the records before it, or is "".
	barrier string
}

// matcher pairs records with traces in the order of both, so one trace stands for one record.
//
// A record without a trace is a hole. If a delivery follows, the old filter had passed it: the
// record was skipped, or its output has expired or is a duplicate that the mirror lacks.
//
// The matcher goes forwards. From the end, it could pair a late repeat of a record with the
// original's delivery, and would then pass the unfiltered records between them.
type matcher struct {
	match
	traces traces

	last     *trace // the last paired one
	delivery *trace // the last paired delivery of the topic to retire
	repeats  int64  // records since last that equal an earlier one
	holes    int64  // other records since last
	hasHole  bool   // a hole follows the start
	doubtful bool   // a trace after the start may be that of another record
}

// take is called with each record in order, after traces.index.
func (m *matcher) take(rec *copied) {
	t := m.next(rec)
	if t != nil {
		m.pair(rec, t)
	} else {
		m.takeUntraced(rec)
	}
	m.count(rec, t)

	if m.barrier == "" && !m.hasHole && !m.doubtful && m.repeats == 0 {
		m.skipThrough(rec)
	}
}

// next returns the record's first trace after the last paired one, or nil.
func (m *matcher) next(rec *copied) *trace {
	from := beforeAll
	if m.last != nil {
		from = place{era: m.last.at.era, offset: m.last.at.offset + 1}
	}
	found := m.traces.find(rec.id, from)

	// Parts do not name their intake topic's ID, so after a failover its offsets start anew.
	if len(found) == 0 && rec.isFile {
		found = m.traces.find(rec.id, beforeAll)
	}
	if i := slices.IndexFunc(found, func(t trace) bool { return !t.paired }); i >= 0 {
		return &found[i]
	}
	return nil
}

func (m *matcher) pair(rec *copied, t *trace) {
	m.checkHolesBefore(t)
	t.paired = true
	m.last = t
	m.repeats = 0
	m.holes = 0

	switch {
	case t.delivered:
		m.doubtful = false
		m.hasHole = m.hasHole && !t.inOrder
	case mayBeTwins(rec, t):
		m.doubtful = true
	}
	if t.delivered && t.at.era == 0 {
		m.delivery = t
	}
}

// checkHolesBefore judges the records between the last paired trace and t.
func (m *matcher) checkHolesBefore(t *trace) {
	room := t.at.offset
	if m.last != nil && m.last.at.era == t.at.era && m.last.at.offset < t.at.offset {
		room -= m.last.at.offset + 1
	}

	// Repeats are a mirror's only if the old partition had no room for them.
	if m.repeats > 0 && m.repeats <= room {
		m.holes += m.repeats
		m.hasHole = true
	}

	switch {
	case m.holes == 0:
	case t.afterBackup:
		m.bar("it is newer than the backup, and may be a changed copy")
	case t.at.era < 0 && m.holes > room: // t's record has been resent after the earlier failover
		m.bar("it may never have been filtered")
	}
}

func (m *matcher) bar(why string) { m.barrier = cmp.Or(m.barrier, why) }

// mayBeTwins reports whether the trace may be that of a later, equal record:
//
//	a producer sends one message twice within a millisecond
//	the first is NEW and the second SEEN
//	the mirror has copied duplicates, but not the end of clean
func mayBeTwins(rec *copied, t *trace) bool {
	twinIsInvalidToo := t.invalid && !rec.keyed
	return t.afterHole && !rec.isPart && !twinIsInvalidToo
}

func (m *matcher) takeUntraced(rec *copied) {
	hasEarlier := len(m.traces.find(rec.id, beforeAll)) > 0
	repeated := hasEarlier && !m.doubtful // as by a mirror that has restarted

	switch {
	case repeated && rec.isPart:
	case repeated:
		m.repeats++
	default:
		m.holes++
		m.hasHole = true
	}
	if rec.item != "" {
		m.bar("it is the open item " + rec.item + ", which could no longer be released")
	}
}

// count adds a record to the rest. paired is its trace, or nil.
func (m *matcher) count(rec *copied, paired *trace) {
	m.judged++
	m.inexact = m.inexact || rec.millis < m.traces.floor

	t := paired
	if equal := m.traces.find(rec.id, beforeAll); t == nil && len(equal) > 0 {
		t = &equal[0]
	}
	if t == nil {
		return
	}

	m.again++
	if t.delivered {
		m.delivered++
		m.afterAgain = rec.offset + 1
	}
}

func (m *matcher) skipThrough(rec *copied) {
	m.start = rec.offset + 1
	m.skipped += m.judged
	m.rest = rest{}
	if t := m.delivery; t != nil {
		m.afterDelivery = &ledger.Position{Epoch: t.epoch, Offset: t.at.offset + 1}
	}
}
