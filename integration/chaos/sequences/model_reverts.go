package main

import "slices"

// The rule of docs/engineer/write-to-raw.md: after a release, an earlier value of an ID goes to review.

const reasonReverted = "drift.reverted"

// lastRelease is the version of a message that a release has sent last.
type lastRelease struct {
	of      *record
	at      int // the model's time
	records int // how many records had been written by then
}

// hasID reports whether the message's key is its producer's ID. Under the preset, that of keyed is its document.
func (m *model) hasID(msg message) bool {
	if msg.flow == keyed {
		return !m.preset
	}
	return slices.Contains([]string{orders, changes, brief}, msg.flow) || msg.isEvent()
}

func (r *record) isReverted() bool { return r.is(statusDrift) && r.out.reason == reasonReverted }

// replacedBetween reports whether the later of two identical copies is a change back that needs its own item,
// because another version was released after the earlier one had been judged.
func (m *model) replacedBetween(earlier, later *record) bool {
	if earlier.judged > later.judged {
		earlier, later = later, earlier
	}
	replacing := m.last(func(x *record) bool {
		return x.message == later.message && x.revision != later.revision && len(x.releases) > 0 && x.delivered > earlier.judged
	})
	return later.isReverted() && replacing != nil
}

func (m *model) noteRelease(r *record) {
	if m.lastReleases == nil {
		m.lastReleases = map[message]lastRelease{}
	}
	m.lastReleases[r.message] = lastRelease{of: r, at: r.delivered, records: len(m.records)}
}

// takeChangeBack applies a DRIFT that equals its first copy. Only a release of another version explains that.
func (m *model) takeChangeBack(e *entry, o *output) bool {
	r := o.of
	otherRelease := m.last(func(x *record) bool { return x.message == r.message && x.revision != r.revision && len(x.releases) > 0 })
	if o.status != statusDrift || !m.hasID(r.message) || otherRelease == nil {
		return false
	}
	asResend := *o
	asResend.status = statusSeen
	return e.take(&asResend)
}

// checkChangeBack refuses a SEEN that was written after the consumer had got another version of its first copy.
func (m *model) checkChangeBack(o *output) error {
	r := o.of
	last, released := m.lastReleases[r.message]
	if o.status != statusSeen || !m.hasID(r.message) || !released || last.of.revision == r.revision {
		return nil
	}

	sameRow := last.of.out.firstID == o.firstID && last.at > m.renewed[r.message]
	writtenLater := !slices.Contains(m.records[:last.records], r)
	if sameRow && writtenLater && !last.of.excused && r.out == nil {
		return violated("withheld", "%s is SEEN, although the consumer has %s", r, last.of)
	}
	return nil
}
