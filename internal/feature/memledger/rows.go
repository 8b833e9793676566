package memledger

import (
	"encoding/binary"
	"hash/maphash"
	"slices"
	"sort"
	"time"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// digest stands for a key in its ledger scope. With 128 bits, keys do not collide in practice.
type digest [2]uint64

func (d digest) short() uint32 { return uint32(d[0] >> 32) }

// Row is what a ledger row holds, without pointers and with the first 8 bytes of each hash.
// A hash is compared only with those of its own key, so that is enough.
type Row struct {
	Tally Tally

	payload, canonical     uint64
	corrected              uint64 // the hash of the last changed version that was delivered, or 0
	start                  int64  // of its window under window_clock: record, in milliseconds
	seconds                uint32 // the window's length
	mode                   uint16 // index in Ledger.modes
	onlyChanges, cancelled bool   // what the delivered versions have done to the document
	unreleased             bool   // they are a blanket order and changes
	kind, envelope         uint32 // short digests of the first one's ledger.Document
	primary                uint32 // the primary key's short digest, which tells it from the aliases
	partition              int32  // of the last delivered version
	delivered              int64  // its timestamp, in milliseconds
}

// Tally is for the caller's figures about a row, which a map would need more memory for. No rule reads it.
type Tally struct {
	First, Last       int64  // the extreme timestamps of the copies, in milliseconds
	Duplicates, Drift uint32 // as in ledger.Entry
}

// pageRows is the size of a page. One growing slice would need twice the memory while it is copied.
const pageRows = 1 << 14

// Ledger holds rows in memory. It is not safe for concurrent use.
type Ledger struct {
	// Now is when the records are filtered.
	Now time.Time
	// Expired reports whether a row's window on the ledger's clock has ended. If it is nil, none ends.
	Expired func(*Row) bool

	seeds     [2]maphash.Seed
	keys      map[digest]uint32        // primary keys and aliases, with the number of their first row; and versions
	windows   map[digest][]uint32      // all rows of a key that has several, by the end of their windows
	later     int                      // how many of those are not a key's first
	items     map[digest]uint64        // versions that have a review item, with its raw hash
	issuers   map[digest]issuers       // by the alias without one
	transfers map[digest]*Row          // by the transport IDs of files
	senders   map[*Row]docalias.Sender // of the first copies of files of the class once
	standing  map[*Row][32]byte        // the hash of a document's last delivery, if that was a package
	numbered  map[*Row]numbered        // the rows that can be neighbors
	peers     map[string][]string      // the ledger scopes that have some, by tenant
	decidedAt map[digest][]int64       // by version: the timestamps of its corrections and its items after the window
	pages     [][]Row
	rows      uint32
	modes     []string
}

// New returns an empty ledger.
func New() *Ledger {
	return &Ledger{
		seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, senders: map[*Row]docalias.Sender{},
		keys: map[digest]uint32{}, windows: map[digest][]uint32{}, items: map[digest]uint64{}, issuers: map[digest]issuers{},
		transfers: map[digest]*Row{}, standing: map[*Row][32]byte{},
		decidedAt: map[digest][]int64{}, numbered: map[*Row]numbered{}, peers: map[string][]string{},
	}
}

// Size counts the keys and versions, which take most of the memory.
func (m *Ledger) Size() int {
	return len(m.keys) + m.later + len(m.windows) + len(m.issuers) + len(m.transfers)
}

func (m *Ledger) row(n uint32) *Row { return &m.pages[n/pageRows][n%pageRows] }

func (m *Ledger) digest(k *ledger.Key) digest {
	text := [2]string{k.Scope, k.Key}
	return digest{maphash.Comparable(m.seeds[0], text), maphash.Comparable(m.seeds[1], text)}
}

func (m *Ledger) shortText(text string) uint32 { return uint32(maphash.String(m.seeds[0], text) >> 32) }

func (m *Ledger) isLive(row *Row) bool { return row != nil && (m.Expired == nil || !m.Expired(row)) }

// Find returns the row that the first of r's keys to have one matches, and that key's index,
// or nil.
func (m *Ledger) Find(r *ledger.Registration, keys []ledger.Key) (*Row, int) {
	for i := range keys {
		d := m.digest(&keys[i])
		n, known := m.keys[d]
		if known && r.RecordClock {
			rows := m.rowsOf(d)
			var at int
			if at, known = m.place(r, rows); known {
				n = rows[at]
			}
		}
		if known && m.isLive(m.row(n)) {
			return m.row(n), i
		}
	}
	return nil, 0
}

// first returns the row of a key's first NEW record, or nil if no such row is live.
func (m *Ledger) first(k *ledger.Key) *Row {
	if n, known := m.keys[m.digest(k)]; known && m.isLive(m.row(n)) {
		return m.row(n)
	}
	return nil
}

func (m *Ledger) rowsOf(known digest) []uint32 {
	if rows := m.windows[known]; rows != nil {
		return rows
	}
	return []uint32{m.keys[known]}
}

// place is rules.Window.Original for the rows of a key.
func (m *Ledger) place(r *ledger.Registration, rows []uint32) (i int, duplicate bool) {
	w := rules.WindowOf(r, m.Now)
	if i = sort.Search(len(rows), func(n int) bool { return m.row(rows[n]).window().End.After(w.Start) }); i < len(rows) {
		_, duplicate = w.Original([]rules.Window{m.row(rows[i]).window()})
	}
	return i, duplicate
}

func (r *Row) window() rules.Window {
	start := time.UnixMilli(r.start)
	return rules.Window{Start: start, End: start.Add(time.Duration(r.seconds) * time.Second)}
}

// insert gives all keys of a NEW record one row.
func (m *Ledger) insert(r *ledger.Registration) *Row {
	if m.rows%pageRows == 0 {
		m.pages = append(m.pages, make([]Row, pageRows))
	}
	mode := slices.Index(m.modes, r.HashMode)
	if mode < 0 {
		mode, m.modes = len(m.modes), append(m.modes, r.HashMode)
	}
	made := m.row(m.rows)
	*made = Row{payload: Short(&r.PayloadSHA256), canonical: Short(&r.CanonicalSHA256)}
	made.delivered = r.RecordTime.UnixMilli()
	made.partition = r.Origin.Partition
	made.mode = uint16(mode) //nolint:gosec // at most one mode per rule
	made.kind, made.envelope, made.onlyChanges = m.shortText(r.Document.Kind), m.shortText(r.Document.Envelope), r.Document.Kind == docalias.Change
	made.unreleased = docalias.PrecedesRelease(r.Document.Kind)
	m.noteFirstSender(made, r)
	m.noteTransfer(made, r)
	m.rewrapped(made, r)
	m.noteStanding(made, r)
	m.noteNumbered(made, r)
	made.start = rules.WindowOf(r, m.Now).Start.UnixMilli()
	made.seconds = uint32(r.Keys[0].Window / time.Second) //nolint:gosec // at most 400 days
	for i := range slices.Backward(r.Keys) {
		d := m.digest(&r.Keys[i])
		m.noteIssuer(made, r.Keys[i])
		made.primary = d.short()
		if n, known := m.keys[d]; !known || !m.isLive(m.row(n)) {
			m.keys[d] = m.rows
			continue
		}
		if r.Encloses(i) { // that PDF's key stays with the first
			continue
		}
		rows := m.rowsOf(d)
		place, _ := m.place(r, rows)
		m.windows[d] = slices.Insert(rows, place, m.rows)
		m.later++
	}
	m.rows++
	return made
}

// entry returns a row as the ledger would return it for r. Each hash is r's own if it begins
// like the row's, and another one otherwise.
func (m *Ledger) entry(found *Row, r *ledger.Registration) ledger.Entry {
	e := ledger.Entry{HashMode: m.modes[found.mode], PayloadSHA256: r.PayloadSHA256, CanonicalSHA256: r.CanonicalSHA256}
	binary.BigEndian.PutUint64(e.PayloadSHA256[:], found.payload)
	binary.BigEndian.PutUint64(e.CanonicalSHA256[:], found.canonical)
	return e
}

// HasBytes reports whether the row's first record had this SHA-256.
func (r *Row) HasBytes(sum *[32]byte) bool { return r.payload == Short(sum) }

// Short returns the first 8 bytes of a hash.
func Short(sum *[32]byte) uint64 { return binary.BigEndian.Uint64(sum[:]) }
