package changes

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

const (
	// headerRun changes whenever the connector starts. Older connectors do not write it.
	headerRun = "__debezium.context.runId"
	maxSeries = 1 << 16 // keys
)

// series is adjacent changes from one place in the source's log.
type series struct {
	place, run string // the position in that log; the connector's headerRun
	first      string // the key that it began with
	whole      bool   // the Stream has had the change before it
	tally
	rows map[string]uint64 // the first that was inserted, by key; or a change's number, by key and position
	file uint64            // the binlog file of the last change with a GTID

	position   uint64 // that change's SharedPosition
	atPosition tally  // of the changes since the position was another
}

// tally counts how often each change was made.
type tally struct {
	counts map[string]int
	last   map[uint64]change // by row
}

// change is what a tally remembers of a database row's last change.
type change struct {
	key, run string
	payload  [32]byte
}

// number gives a change its own key if the series has had the key before: one run of a connector
// sends each change once. So a MongoDB transaction can insert a document, delete it and insert it
// again, and the rows of a COPY can share a record key.
//
// A new run that begins with the series' first change repeats the series. Any other resumes inside
// it, at an unknown point. The count then goes on, because a row's changes end right if the last
// of them pass twice, and wrong if one is held.
func (s *series) number(rec *kgo.Record, row uint64, r *ledger.Registration, knowsAll bool) (complete bool) {
	run, _ := topics.Last(rec.Headers, headerRun)
	key, restarted := r.Keys[0].Key, string(run) != s.run
	if restarted {
		s.run = string(run)
	}
	switch place := placeOf(r); {
	case place != s.place:
		s.whole, s.place = s.place != "", place
		s.begin(key)
	case restarted && key == s.first, len(s.counts)+len(s.rows) >= maxSeries:
		s.begin(key)
	}
	if r.LogPosition != 0 {
		return s.numberPositions(row, r, s.whole || knowsAll)
	}
	if r.InsertedRow != 0 {
		return s.tellRowsApart(r, s.whole || knowsAll)
	}
	if s.run == "" || hasPrefix(r, snapshot) {
		return true
	}
	n := s.add(row, change{key, s.run, r.PayloadSHA256})
	if !s.whole && !knowsAll {
		return false
	}
	if n > 1 {
		r.Keys[0].Key = derive(key, strconv.Itoa(n))
	}
	return true
}

// placeOf returns what the changes of one series have in common. The key of a change without a GTID may
// be a hash of its whole envelope, which does not show its position.
func placeOf(r *ledger.Registration) string {
	if r.SharedPosition != 0 && r.LogPosition == 0 {
		return strconv.FormatUint(r.SharedPosition, 16)
	}
	return r.Keys[0].Key[len(deletion):placeEnd]
}

// numberPositions is for a transaction with a GTID, which can make one change twice. Each further binlog
// position of a key gets the next number. A repeat from the same file has the same positions, and one
// from another file is treated like a new run. A compressed transaction has one position for all its
// changes, so those are counted within it.
func (s *series) numberPositions(row uint64, r *ledger.Registration, complete bool) bool {
	key := r.Keys[0].Key
	file := r.LogPosition >> 32
	if file != s.file && key == s.first {
		s.begin(key)
	}
	s.file = file

	at := key + " " + strconv.FormatUint(r.LogPosition, 16)
	if r.SharedPosition != s.position {
		s.position = r.SharedPosition
		s.atPosition.reset()
	}
	if s.position != 0 {
		if n := s.atPosition.add(row, change{at, s.run, r.PayloadSHA256}); n > 1 {
			at += " " + strconv.Itoa(n)
		}
	}

	if s.rows[at] == 0 {
		s.counts[key]++
		s.rows[at] = uint64(s.counts[key]) //nolint:gosec // it is positive
	}
	if n := s.rows[at]; complete && n > 1 {
		r.Keys[0].Key = derive(key, strconv.FormatUint(n, 10))
	}
	return complete
}

// tellRowsApart is for a connector that does not name its run, so that a repeat cannot be counted.
// An insert that differs from the series' first with its key gets a key from its row.
func (s *series) tellRowsApart(r *ledger.Registration, complete bool) bool {
	key := r.Keys[0].Key
	if first, known := s.rows[key]; !known {
		s.rows[key] = r.InsertedRow
	} else if complete && first != r.InsertedRow {
		r.Keys[0].Key = derive(key, "row "+strconv.FormatUint(r.InsertedRow, 16))
	}
	return complete
}

// derive returns another key with the same operation and place.
func derive(key, by string) string {
	sum := sha256.Sum256([]byte(key + " " + by))
	return key[:placeEnd] + hex.EncodeToString(sum[:8])
}

func (s *series) begin(key string) {
	s.first = key
	s.rows = emptied(s.rows)
	s.reset()
	s.atPosition.reset()
}

// add returns how often a change has been made by now.
func (t *tally) add(row uint64, c change) int {
	// The row's last change comes again in a producer's retry, with identical bytes, or in a new run.
	if last := t.last[row]; last.key != c.key || last.run == c.run && last.payload != c.payload {
		t.counts[c.key]++
	}
	t.last[row] = c
	return t.counts[c.key]
}

func (t *tally) reset() {
	t.counts = emptied(t.counts)
	t.last = emptied(t.last)
}

// emptied keeps only a small map, because clearing one takes as long as it has ever been large.
func emptied[K comparable, V any](m map[K]V) map[K]V {
	const small = 8
	if m == nil || len(m) > small {
		return map[K]V{}
	}
	clear(m)
	return m
}
