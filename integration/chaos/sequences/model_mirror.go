package main

import (
	"cmp"
	"maps"
	"slices"
)

// The rules of docs/operator/fail-over-to-a-mirror.md.

// mirrorState is what a failover has done to a record.
type mirrorState struct {
	// Of a record of the lost cluster.
	missing bool   // the mirror had yet to copy its output
	freed   *entry // the key that it held until its delivery went missing

	// Of a copy.
	original *record // the last record with this content that a filter has read, or was to read
	optional bool    // nothing is lost if it gets no output
	hole     bool    // the mirror has no output of the record that it was copied from

	passed bool // it will never get an output
}

// failover is the last one.
type failover struct {
	copies    []*record
	missing   []*record // those whose outputs this mirror had yet to copy
	restored  bool      // the database lacks verdicts
	confirmed bool      // the operator has agreed that delivered records are judged again
	// stopsAtFile means that the split stage must start at a file, although a later one is delivered.
	stopsAtFile bool
}

// failOver moves the raw partitions to a mirror, and returns the copies of their records. moved
// has the new address of each record that the mirror has, in any topic.
func (m *model) failOver(lost map[partition]string, moved map[address]address) []*record {
	m.counts["failovers"]++
	m.failover = failover{restored: m.last(func(r *record) bool { return r.lost }) != nil}
	for p := range lost {
		m.mirrored[p.topic] = true
	}
	maps.Copy(m.mirrored, m.deleted) // they are retired with the others
	m.moveOutputs(moved)

	sources := m.where(func(r *record) bool { return lost[r.at.partition] != "" })
	for _, r := range sources {
		if at, copied := moved[r.at]; copied {
			m.failover.copies = append(m.failover.copies, m.copyOf(r, at))
		}
	}
	slices.SortStableFunc(m.failover.copies, func(a, b *record) int { return cmp.Compare(a.at.offset, b.at.offset) })
	m.records = append(m.records, m.failover.copies...)

	for _, r := range sources {
		r.rawGone = true
		r.passed = r.out == nil
		if r.missing && r.is(statusNew) {
			m.free(r)
		}
	}
	m.excuse("neither the mirror nor the database has its verdict", func(r *record) bool { return r.lost && r.outGone })
	return m.failover.copies
}

func (m *model) moveOutputs(moved map[address]address) {
	for _, r := range m.where(func(r *record) bool { return r.out != nil && !r.outGone }) {
		at, copied := moved[r.out.at]
		r.out.at = at
		r.missing = !copied
		r.outGone = !copied
		if !copied {
			m.failover.missing = append(m.failover.missing, r)
		}
	}
}

func (m *model) copyOf(source *record, at address) *record {
	c := &record{tag: source.tag, message: source.message, revision: source.revision, value: source.value, at: at}
	c.hole = source.out == nil || source.outGone
	if source.passed {
		c.original = source.original
		c.optional = true
		return c
	}

	c.original = source
	c.optional = !m.needsVerdict(source)
	return c
}

// needsVerdict reports whether a message, or a person's chance to review it, is lost if the
// filter passes the record's copy.
func (m *model) needsVerdict(r *record) bool {
	switch {
	case r.out == nil:
		return !r.excused
	case r.is(statusNew):
		return r.missing
	default:
		hasTheItem := m.last(func(x *record) bool { return identical(x, r) && x.judged < r.judged }) == nil
		return r.outGone && hasTheItem && m.needsReview(r)
	}
}

// free makes the next copy of a missing delivery NEW.
func (m *model) free(r *record) {
	m.counts["deliveries missing on the mirror"]++
	r.excused = true
	for _, e := range m.entries {
		if e.live == r {
			e.live = nil
			r.freed = e
		}
		e.unsure = e.unsure || e.restsOn(r)
	}
}

// awaitsRedelivery reports whether a key is free because the mirror lacks its delivery. The next
// copy may take it, even if only replaced rules give that key.
func (m *model) awaitsRedelivery(e *entry) bool {
	return e.live == nil && m.last(func(r *record) bool { return r.freed == e }) != nil
}

// The flags that a retirement can ask for.
const (
	askRecover    = "--recover"
	askAcceptGap  = "--accept-gap"
	askAssume     = "--assume"
	askJudgeAgain = "--judge-again"
)

// mayAsk reports whether the mirror or the database lacks anything that calls for the flag.
func (m *model) mayAsk(flag string) bool {
	lacksOutput := m.last(func(r *record) bool { return r.outGone || r.out == nil && r.excused }) != nil
	switch flag {
	case askRecover:
		return m.failover.restored || m.last(func(r *record) bool { return r.excused }) != nil
	case askJudgeAgain:
		return m.failover.stopsAtFile || slices.ContainsFunc(m.failover.copies, m.stopsBeforeDelivery)
	default:
		return lacksOutput
	}
}

// stopsBeforeDelivery reports whether the filter may have to start at a copy, although the mirror
// has the delivery of that one or of a later one.
func (m *model) stopsBeforeDelivery(c *record) bool {
	mayHaveItem := m.last(func(r *record) bool {
		return r.message == c.message && (r.is(statusDrift) || r.is(statusInvalid) || r.rejected)
	}) != nil
	mayPass := c.optional && !mayHaveItem && !m.failover.restored && !m.byKey
	if !c.hole || mayPass {
		return false
	}

	return slices.ContainsFunc(m.failover.copies, func(x *record) bool {
		return x.at.partition == c.at.partition && x.at.offset >= c.at.offset && x.repeatsDelivery()
	})
}

// repeatsDelivery reports whether the record is a copy of one that the mirror's clean topic has.
func (r *record) repeatsDelivery() bool {
	return r.original != nil && r.original.is(statusNew) && !r.original.outGone
}

// answer notes what the operator answers for a topic, or for all if it is "", and returns the argument.
func (m *model) answer(flag, topic string, committed bool) string {
	m.counts["retire asked for "+flag]++
	switch {
	case flag == askJudgeAgain:
		m.failover.confirmed = true
	case flag == askAssume && committed:
		m.keepMissing(topic)
		return flag + "=committed"
	case flag == askAssume:
		return flag + "=aborted"
	}
	return flag
}

// keepMissing lets the missing deliveries that the database knows hold their keys again. Those of
// an earlier failover are settled.
func (m *model) keepMissing(topic string) {
	kept := m.where(func(r *record) bool {
		return slices.Contains(m.failover.missing, r) && !r.lost && (topic == "" || r.at.topic == topic)
	})
	for _, r := range kept {
		if r.freed != nil && r.freed.live == nil {
			r.freed.live = r
		}
	}
	for _, c := range m.failover.copies {
		c.optional = c.optional || c.original.is(statusNew) && slices.Contains(kept, c.original)
	}
}

// passCopies notes the copies that lie before an output's record, and have no output themselves.
func (m *model) passCopies(o *output) error {
	for _, c := range m.failover.copies {
		before := c.at.partition == o.of.at.partition && c.at.offset < o.of.at.offset
		if !before || c.passed || m.hasOutput(c) {
			continue
		}
		if !c.optional {
			return violated("lost in the failover", "%s was passed, although the mirror has no output of %s", c, c.original)
		}
		c.passed = true
		m.counts["copies passed"]++
	}
	return nil
}

// mayJudge checks a record that has got an output. A delivered one is judged again only if
// the operator has agreed.
func (m *model) mayJudge(r *record) error {
	switch {
	case r.passed || r.unwanted:
		return violated("second output", "%s was passed or skipped, and now has an output", r)
	case r.repeatsDelivery() && !m.failover.confirmed:
		return violated("judged again", "%s has an output, although the mirror has the delivery of %s", r, r.original)
	}
	return nil
}

// lastDeliveries returns the last delivered message of each partition that was ever filtered.
func (m *model) lastDeliveries() []*record {
	last := map[partition]*record{}
	for _, r := range m.where(func(r *record) bool { return r.is(statusNew) && r.revision != tombstone }) {
		last[r.at.partition] = r
	}
	return slices.SortedFunc(maps.Values(last), func(a, b *record) int { return cmp.Compare(a.judged, b.judged) })
}

// mirrorHas reports whether the mirror has a record of the message, in raw or as an output.
func (m *model) mirrorHas(msg message) bool {
	return m.last(func(r *record) bool { return r.message == msg && (!r.rawGone || r.out != nil && !r.outGone) }) != nil
}

// rawHas reports whether the mirror has a record of the message in raw.
func (m *model) rawHas(msg message) bool {
	return m.last(func(r *record) bool { return r.message == msg && !r.rawGone }) != nil
}

// reachedClean reports whether the message has a delivery that no mirror has missed.
func (m *model) reachedClean(msg message) bool {
	return m.last(func(r *record) bool { return r.message == msg && r.is(statusNew) && !r.missing }) != nil
}

// waitsIn reports whether a record of the partition must still get its output.
func (m *model) waitsIn(p partition) bool {
	return slices.ContainsFunc(m.awaited(), func(r *record) bool { return r.at.partition == p && !m.hasOutput(r) })
}
