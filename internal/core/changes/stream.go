// Package changes completes the keys of Debezium's records that depend on earlier records of their
// partition. The ledger then judges them like any other, so redelivery and recovery need nothing more.
//
//   - A tombstone takes its key from the delete before it.
//   - Changes of one row at one place in the source's log are numbered.
//
// Both are functions of the raw log alone. Order then passes the repeats that a consumer needs again.
package changes

import (
	"encoding/hex"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

const (
	// MaxLookBack is how many offsets before a record can affect its key.
	MaxLookBack = 4 * maxSeries
	// Reach is how many offsets before a tombstone its delete can be.
	Reach = 2048
	// HashMode is that of a change from key version 4 on. Two records with one key are equal.
	HashMode = "debezium/2"

	scheme    = "debezium:"
	deletion  = scheme + "d/"
	message   = scheme + "m/"
	snapshot  = scheme + "r/"
	tombstone = scheme + "x/"
	placeEnd  = len(deletion) + 16 // the first half of the hash is that of the place
)

// LoneKey is the key of a tombstone whose delete is not in the log. It always passes.
func LoneKey(o ledger.Origin) string {
	id := o.ID()
	return tombstone + hex.EncodeToString(id[:])
}

// IsTombstone reports whether r is a tombstone with a key.
func IsTombstone(r *ledger.Registration) bool { return r.Bytes == 0 && hasPrefix(r, tombstone) }

// Concerns reports whether a Stream may give r another key.
func Concerns(r *ledger.Registration) bool { return r.HashMode == HashMode || IsTombstone(r) }

// MayBecome reports whether a Stream can have replaced the key that r has alone by this one.
func MayBecome(r *ledger.Registration, key string) bool {
	if r.IsHeldTombstone() {
		return strings.HasPrefix(key, tombstone)
	}
	return len(key) > placeEnd && hasPrefix(r, key[:placeEnd]) && r.Keys[0].Key != key
}

// Hold makes a tombstone SEEN without a key.
func Hold(r *ledger.Registration) { r.Keys, r.Reason = nil, ledger.ReasonHeldTombstone }

func hasPrefix(r *ledger.Registration, prefix string) bool {
	return len(r.Keys) > 0 && strings.HasPrefix(r.Keys[0].Key, prefix)
}

// Stream follows one raw partition.
type Stream struct {
	seed    maphash.Seed
	from    int64 // it has had every record from this offset on
	next    int64
	deletes []deleted // within Reach, oldest first
	foreign uint64    // the row of the last record, if that is INVALID or has another extractor's key
	series  series
}

// deleted is a record that a tombstone may follow.
type deleted struct {
	offset   int64
	row      uint64
	key      ledger.Key // zero if the tombstone must be held
	followed bool
	unsure   bool // its number depends on records before the Stream's first
}

// From returns a Stream that will get every record from an offset on. If earlier records
// cannot be had, the offset is 0.
func From(offset int64) *Stream {
	return &Stream{seed: maphash.MakeSeed(), from: offset}
}

// Add takes the partition's next record and completes its key. If records before the
// Stream's first may matter, it leaves r alone and returns false.
func (s *Stream) Add(rec *kgo.Record, r *ledger.Registration) (complete bool) {
	for len(s.deletes) > 0 && s.deletes[0].offset < rec.Offset-Reach {
		s.deletes = s.deletes[1:]
	}
	row := maphash.Bytes(s.seed, rec.Key) + 31*maphash.String(s.seed, r.TenantFlow)
	switch complete = true; {
	case IsTombstone(r):
		complete = s.followDelete(rec.Offset, row, r)
	case r.HashMode == HashMode && hasPrefix(r, scheme):
		if complete = s.series.number(rec, row, r, s.from == 0); hasPrefix(r, deletion) {
			s.deletes = append(s.deletes, deleted{offset: rec.Offset, row: row, key: r.Keys[0], unsure: !complete})
		}
	case hasPrefix(r, deletion):
		// It has a row from key version 3, which held its tombstone. The row may exist again by now.
		s.deletes = append(s.deletes, deleted{offset: rec.Offset, row: row})
	}
	if s.foreign, s.next = 0, rec.Offset+1; rec.Value != nil && !hasPrefix(r, scheme) && !r.IsUnkeyed() {
		s.foreign = row
	}
	return complete
}

// followDelete gives a tombstone the key of its row's last delete. That need not be the row's last
// record, because a producer's retry can repeat a batch that begins with the tombstone.
func (s *Stream) followDelete(offset int64, row uint64, r *ledger.Registration) (complete bool) {
	if s.foreign == row {
		s.deletes = append(s.deletes, deleted{offset: s.next - 1, row: row})
	}
	for i, d := range slices.Backward(s.deletes) {
		switch {
		case d.row != row:
			continue
		case d.unsure:
			return false
		case d.followed && offset > s.next: // compaction has removed its own delete
		case d.key.Key == "":
			Hold(r)
		default:
			d.key.Key = tombstone + d.key.Key[len(deletion):]
			r.Keys = []ledger.Key{d.key}
		}
		s.deletes[i].followed = true
		return true
	}
	return s.from <= max(0, offset-Reach)
}
