package main

import (
	"cmp"
	"fmt"
	"slices"
)

// The model holds what the documentation promises. It imports nothing of the product.

const (
	statusNew      = "NEW"
	statusSeen     = "SEEN"
	statusDrift    = "DRIFT"
	statusInvalid  = "INVALID"
	statusReleased = "RELEASED"
)

// violation is a difference between the model and the product.
type violation struct{ kind, detail string }

func (v *violation) Error() string { return v.kind + ": " + v.detail }

func violated(kind, format string, args ...any) error {
	return &violation{kind, fmt.Sprintf(format, args...)}
}

// partition names a partition by its topic's ID.
type partition struct {
	topic  string
	number int32
}

type address struct {
	partition
	offset int64
}

// output is a committed record of clean, duplicates or dead-letter.
type output struct {
	of          *record
	role        string // of its topic
	at          address
	status      string
	reason      string
	key         string
	id, firstID string
	replayID    string
}

// record is a raw record.
type record struct {
	tag      int
	message  message
	revision int
	value    []byte
	at       address
	out      *output // the filter's
	releases []*output
	redriven bool
	// The model's times of its verdict, and of its last arrival in clean other than a replay, or 0.
	judged, delivered int

	rawGone, outGone bool
	skipped          bool // a reset moved the group's offset past it before it was read
	saved            bool // the backup knows its verdict
	lost             bool // a restore removed its verdict, and no filter has recovered it yet
	excused          bool // a report or a documented limit says that the ledger may not know it
	erased           bool
	erasureSaved     bool // the backup has carried out that erasure
	erasureUndone    bool // a restore has undone it, and a filter may not have repeated it yet
	unwanted         bool // the operator has skipped it
	rejected         bool // by the consumer

	mirrorState
}

func (r *record) String() string {
	return fmt.Sprintf("record %d (%s, revision %d, at %d/%d)", r.tag, r.message, r.revision, r.at.number, r.at.offset)
}

// key stands for a message key. The variant changes where the rules give another key.
type key struct {
	message message
	variant int
}

// entry is what the ledger knows of a key.
type entry struct {
	live     *record
	accepted []*record
	// unsure means that the live record is excused. The next verdict shows what the ledger has.
	unsure bool
}

type model struct {
	rules       int    // index in ruleSets
	version1    bool   // the ledger makes keys of version 1
	preset      bool   // a document is its own key
	id          string // the entry of orders in topics.ids
	byKey       bool   // raw and clean have had different numbers of partitions
	records     []*record
	entries     map[key]*entry
	unexplained []*output       // see judge
	deleted     map[string]bool // topic IDs
	// positions are the raw partitions that were ever started. Their receipts outlast a restore.
	positions map[partition]bool
	custody   custody
	counts    map[string]int // for the summary

	failover failover
	mirrored map[string]bool // IDs of the raw topics that a mirror has replaced

	clock   int
	renewed map[message]int // when it was last reopened or erased

	lastReleases map[message]lastRelease
}

func newModel() *model {
	return &model{
		entries: map[key]*entry{}, deleted: map[string]bool{}, positions: map[partition]bool{}, counts: map[string]int{},
		renewed: map[message]int{}, mirrored: map[string]bool{}, id: noEntry,
		custody: custody{held: map[string]bool{}, keptArchive: map[string]bool{}},
	}
}

// tick returns the next of the times that order events.
func (m *model) tick() int {
	m.clock++
	return m.clock
}

func (m *model) where(match func(*record) bool) (found []*record) {
	for _, r := range m.records {
		if match(r) {
			found = append(found, r)
		}
	}
	return found
}

// last returns the latest record that matches, or nil.
func (m *model) last(match func(*record) bool) *record {
	for _, r := range slices.Backward(m.records) {
		if match(r) {
			return r
		}
	}
	return nil
}

// awaited returns the records that must still get an output.
func (m *model) awaited() []*record {
	return m.where(func(r *record) bool { return r.out == nil && !r.excused && !r.optional && !r.passed })
}

// hasOutput reports whether an output of the record was read, even if it is not yet explained.
func (m *model) hasOutput(r *record) bool {
	return r.out != nil || slices.ContainsFunc(m.unexplained, func(o *output) bool { return o.of == r })
}

func (m *model) lastRevision(msg message) (revision int) {
	for _, r := range m.where(func(r *record) bool { return r.message == msg }) {
		revision = max(revision, r.revision)
	}
	return revision
}

func (m *model) entry(msg message, variant int) *entry {
	k := key{msg, variant}
	if m.entries[k] == nil {
		m.entries[k] = &entry{}
	}
	return m.entries[k]
}

// hasKey reports whether the active rules find a key for the record.
func (m *model) hasKey(r *record) bool {
	if r.message.flow == orders {
		return m.id != "header:"+refHeader || r.message.hasRef()
	}
	return r.message.flow != strict || m.rules == 1
}

// variants returns the variant of the message's key under the active rules, and those under replaced rules.
func (m *model) variants(msg message) (active int, replaced []int) {
	switch {
	case msg.flow == orders:
		active = keyVariants[m.id]
		return active, []int{(active + 1) % 3, (active + 2) % 3}
	case msg.flow == dated && !m.preset:
		return m.rules, []int{1 - m.rules}
	case msg.flow == invoice && !m.version1:
		return 1, []int{0}
	case msg.flow == strict && m.rules == 0:
		return 1, []int{0}
	default:
		return 0, nil
	}
}

// entriesFor returns the entries by which a record may be judged, and whether it may be INVALID.
// docs/engineer/change-the-rules.md: a key of replaced rules counts while it is live with the same payload,
// or has had that payload released. Under the preset, a changed copy of its document goes to review.
func (m *model) entriesFor(r *record) (entries []*entry, invalid bool) {
	active, replaced := m.variants(r.message)
	invalid = !m.hasKey(r)
	if !invalid {
		entries = append(entries, m.entry(r.message, active))
	}

	var unsure []*entry
	for _, variant := range replaced {
		old := m.entry(r.message, variant)
		released := m.last(func(x *record) bool {
			return old.live != nil && len(x.releases) > 0 && x.revision == r.revision && x.out.firstID == old.live.out.id
		})
		isDocument := m.preset && r.message.flow != orders

		switch {
		case old.unsure, released != nil && released.excused:
			unsure = append(unsure, old)
		case released != nil, old.live != nil && (isDocument || old.live.revision == r.revision):
			return append([]*entry{old}, unsure...), false
		case m.awaitsRedelivery(old):
			unsure = append(unsure, old)
		}
	}
	return append(entries, unsure...), invalid
}

// verdict is that of ARCHITECTURE.md §4, for a key that first holds.
func verdict(first, r *record) string {
	switch {
	case first == nil:
		return statusNew
	case first.revision == r.revision:
		return statusSeen
	default:
		return statusDrift
	}
}

// isNamedBy reports whether the output has the key with which the entry has accepted a record.
func (e *entry) isNamedBy(o *output) bool {
	return slices.ContainsFunc(e.accepted, func(r *record) bool { return r.out.key == o.key })
}

// take applies the output if the entry explains it.
func (e *entry) take(o *output) bool {
	first := e.live
	if e.unsure {
		first = nil
		if i := slices.IndexFunc(e.accepted, func(r *record) bool { return r.out.id == o.firstID }); i >= 0 {
			first = e.accepted[i]
		}
	}
	if o.status != verdict(first, o.of) || first != nil && first.out.id != o.firstID && o.of.message.flow != rejected {
		return false
	}
	if first == nil {
		first, e.accepted = o.of, append(e.accepted, o.of)
	}
	e.live = first
	e.unsure = first.erasureUndone // the erasure can be repeated at any time
	return true
}

// judge checks the filter's outputs. Partitions are filtered in any order, so it takes
// whichever of their next outputs the rules explain. A duplicate can be committed before
// its original on another partition, and then waits for it.
func (m *model) judge(outputs []*output) error {
	m.unexplained = append(m.unexplained, outputs...)
	for _, o := range outputs {
		if err := cmp.Or(m.mayJudge(o.of), m.passCopies(o)); err != nil {
			return err
		}
	}

	for {
		var errs []error
		taken := slices.IndexFunc(m.unexplained, func(o *output) bool {
			if slices.ContainsFunc(m.unexplained, func(x *output) bool {
				return x.of.at.partition == o.of.at.partition && x.of.at.offset < o.of.at.offset
			}) {
				return false
			}
			err := m.take(o)
			if err != nil && (o.role != duplicates || !m.awaitsCopy(o.of.message)) {
				errs = append(errs, err)
			}
			return err == nil
		})
		if taken < 0 {
			return cmp.Or(errs...)
		}
		m.unexplained = slices.Delete(m.unexplained, taken, taken+1)
	}
}

func (m *model) awaitsCopy(msg message) bool {
	return m.last(func(r *record) bool { return r.message == msg && !r.excused && !r.passed && !m.hasOutput(r) }) != nil
}

func (m *model) take(o *output) error {
	r := o.of
	if r.out != nil && (!r.excused || !r.outGone) {
		return violated("second output", "%s was %s and is now %s", r, r.out.status, o.status)
	}
	if want := map[string]string{statusNew: clean, statusSeen: duplicates, statusDrift: duplicates, statusInvalid: deadLetter}[o.status]; o.role != want {
		return violated("wrong topic", "%s is %s in %s", r, o.status, o.role)
	}
	if err := m.checkChangeBack(o); err != nil {
		return err
	}
	entries, invalid := m.entriesFor(r)
	if i := slices.IndexFunc(entries, func(e *entry) bool { return e.isNamedBy(o) }); i > 0 && o.status == statusNew {
		entries[0], entries[i] = entries[i], entries[0] // it has taken an orphan's key of replaced rules
	}
	explained := invalid && o.status == statusInvalid || r.revision == tombstone && o.status == statusNew
	explained = explained || m.heldByRelease(o, entries)
	if explained || slices.ContainsFunc(entries, func(e *entry) bool { return e.take(o) || m.takeChangeBack(e, o) }) {
		if r.out != nil && r.out.status == statusNew && o.status != statusNew {
			o.id = r.out.id // earlier duplicates name it
		}
		if r.out, r.judged = o, m.tick(); o.status == statusNew {
			r.delivered = r.judged
		}
		r.outGone = false
		r.saved = false
		r.lost = false
		r.erased = false
		m.counts["verdict "+o.status]++
		return nil
	}
	if entries == nil {
		return violated("wrong verdict", "%s is %s, want INVALID", r, o.status)
	}
	first := entries[0].live
	switch want := verdict(first, r); {
	case o.status == statusNew:
		return violated("doubled", "%s is NEW, want %s after %s", r, want, first)
	case want == statusNew:
		return violated("withheld", "%s is %s, want NEW", r, o.status)
	default:
		return violated("wrong verdict", "%s is %s of %s, want %s of %s, which is %s", r, o.status, o.firstID, want, first.out.id, first)
	}
}
