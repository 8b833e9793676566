package main

import (
	"maps"
	"slices"
)

// What backups, restores and deletions do to the model, and what excuses a record.

// excuse lets the ledger forget the records that match.
func (m *model) excuse(why string, match func(*record) bool) {
	for _, r := range m.where(match) {
		if !r.excused {
			m.counts["excused: "+why]++
		}
		r.excused = true
		for _, e := range m.entries {
			e.unsure = e.unsure || e.restsOn(r)
		}
	}
}

// restsOn reports whether the record's row holds the key. The resend of a rejected delivery has none of its own.
func (e *entry) restsOn(r *record) bool {
	return e.live == r || e.live != nil && r.rejected && e.live.message == r.message
}

// backUp notes what a backup has. A busy filter has not saved its last commits.
func (m *model) backUp(busy bool) {
	m.savedPositions = maps.Clone(m.positions)
	m.custody.backUp()
	for _, r := range m.records {
		r.saved = r.out != nil && !r.lost || r.unwanted
		r.savedInFlight = r.inFlight || busy && r.judged > m.stopped
		r.erasureSaved = r.erased && !r.erasureUndone
	}
}

func (m *model) restore() {
	m.positions = maps.Clone(m.savedPositions)
	m.custody.restore()
	for _, r := range m.records {
		r.lost = r.out != nil && !r.saved
		r.inFlight = r.saved && r.savedInFlight
		r.unwanted = r.unwanted && r.saved // a skip has no receipt
		r.erasureUndone = r.erased && !r.erasureSaved
	}
}

// expire notes that retention has deleted all records of a topic.
func (m *model) expire(topic string) {
	for _, r := range m.records {
		r.rawGone = r.rawGone || r.at.topic == topic
		r.outGone = r.outGone || r.out != nil && r.out.at.topic == topic
	}
}

func (m *model) deleteTopic(topic string) {
	m.expire(topic)
	m.deleted[topic] = true
	m.excuse("its topic was deleted before it was read", func(r *record) bool { return r.out == nil && r.at.topic == topic })
}

// reset notes that another tool has set the group's offsets.
func (m *model) reset(toEnd bool) {
	for _, r := range m.records {
		r.skipped, r.unmarked = toEnd && r.out == nil, r.out != nil
	}
}

// starting applies the documented limits of the recovery that a filter is about to do.
func (m *model) starting() {
	m.repeatErasures()

	// docs/operator/runbook.md, "Restoring PostgreSQL from a backup": keys from topics deleted since
	// the backup are not recovered.
	m.excuse("its topic was deleted after the backup", func(r *record) bool {
		return r.lost && (m.deleted[r.at.topic] || m.deleted[r.out.at.topic])
	})
	// ARCHITECTURE.md, "Where a partition starts": after a reset, a partition starts after its last
	// committed output. A recreated topic has none.
	m.excuse("its commit is newer than the backup, and its marker and output were deleted", func(r *record) bool {
		return r.inFlight && r.unmarked && m.deleted[r.out.at.topic]
	})
	// There too: a partition whose position is lost is recovered "from the earliest output". It must
	// block if that leaves out a delivery.
	m.excuse("it was held, and expired before the earliest output", func(r *record) bool {
		return r.lost && !m.positions[r.at.partition] && r.rawGone && !r.is(statusNew) && !m.hasOutputUpTo(r)
	})
	// ARCHITECTURE.md, "Where a partition starts": without a row, a marker or outputs, a partition
	// starts at the group's offset or the log start. That can skip records, or filter them again.
	for _, r := range m.records {
		r.forgotten = r.forgotten || r.out != nil && m.looksNew(r.at.partition)
	}
	m.excuse("its partition lost its position, offset and outputs", func(r *record) bool { return r.forgotten && r.lost })
	m.excuse("it lies before the start of a new partition", func(r *record) bool {
		return r.out == nil && (r.rawGone || r.skipped) && m.looksNew(r.at.partition)
	})
}

// repeatErasures follows docs/operator/restore-and-fail-over.md: "A tenant under a legal hold keeps its data,
// and is erased within 15 seconds after the last hold is lifted".
func (m *model) repeatErasures() {
	for _, r := range m.records {
		r.erasureUndone = r.erasureUndone && m.custody.held[r.message.tenant]
	}
	for _, e := range m.entries {
		e.unsure = e.unsure || slices.ContainsFunc(e.accepted, func(r *record) bool { return r.erasureUndone })
	}
}

// hasOutputUpTo reports whether Kafka still has an output of the record, or of an earlier one of its partition.
func (m *model) hasOutputUpTo(r *record) bool {
	return m.last(func(x *record) bool {
		return x.at.partition == r.at.partition && x.at.offset <= r.at.offset && x.out != nil && !x.outGone
	}) != nil
}

// looksNew reports whether nothing is left to show how far a partition was filtered.
func (m *model) looksNew(p partition) bool {
	filtered := m.where(func(r *record) bool { return r.at.partition == p && r.out != nil })
	return !m.positions[p] && !m.deleted[p.topic] &&
		!slices.ContainsFunc(filtered, func(r *record) bool { return !r.unmarked || r.is(statusNew) && !r.outGone }) &&
		(filtered == nil || slices.ContainsFunc(filtered, func(r *record) bool { return r.outGone }))
}

// started notes that the filter runs all raw partitions.
func (m *model) started(partitions map[partition]string) {
	for p := range partitions {
		m.positions[p] = true
	}
	for _, r := range m.records {
		r.lost = false
		r.inFlight = false
	}
}

// outputsGone notes that the product has blocked a partition for its deleted outputs.
// A partition that is newer than the backup is recovered only from its log start (docs/operator/runbook.md).
func (m *model) outputsGone(p partition) {
	m.excuse("its partition blocked with outputs_gone", func(r *record) bool {
		return r.at.partition == p && r.lost && (r.outGone || r.rawGone && !m.positions[p] && !r.is(statusNew))
	})
}

// gap notes a range that the product reports as having no outputs.
func (m *model) gap(kind string, from address, to int64) error {
	inside := func(r *record) bool {
		// docs/operator/fail-over-to-a-mirror.md: a retirement records one gap for the deliveries that
		// a mirror lacks, or that are newer than the backup and have expired.
		coarse := m.mirrored[r.at.topic] || m.deleted[r.at.topic] && (r.lost || r.excused)
		if coarse && !r.is(statusNew) && r.out != nil && !r.outGone {
			return false // it lies among missing deliveries, and has no key to free
		}
		return r.at.partition == from.partition && from.offset <= r.at.offset && r.at.offset < to
	}
	if r := m.last(func(r *record) bool { return inside(r) && r.out != nil && !r.outGone }); r != nil {
		return violated("false gap", "%s has its output, but lies in a gap of kind %s", r, kind)
	}
	m.excuse("gap "+kind, inside)
	return nil
}
