package hot

import (
	"crypto/subtle"
	"encoding/binary"
	"math"
	"time"

	"dedupledger/ledger"
)

// Format 2 is a short cache entry for a row that a Kafka record has made. Its numbers are big endian:
//
//	byte    0        1      2          4              12        28      32     36
//	        version  flags  partition  first seen µs  topic ID  window  epoch  offset

const (
	compactVersion = 2
	// compactSize is the longest string that Redis stores in one allocation with its header.
	compactSize = 44
)

// fitsCompact reports whether format 2 can hold an entry's origin and times exactly. On the
// records' clock it rounds the expiry down, which only sends a lookup to PostgreSQL sooner.
func fitsCompact(f *ledger.CacheEntry) bool {
	window := f.ExpiresAt.Sub(f.FirstSeenAt)
	originFits := f.Origin.Ingress == ledger.IngressKafka && f.Origin.Partition >= 0 && f.Origin.Partition <= math.MaxUint16
	inSeconds := window%time.Second == 0 || f.RecordClock
	windowFits := window >= 0 && inSeconds && window/time.Second <= math.MaxUint32
	timesFit := f.FirstSeenAt.UnixMicro() >= 0 && f.ExpiresAt.UnixMicro() <= maxMicros
	return originFits && windowFits && timesFit
}

// encodeCompact appends an entry in format 2.
//
//nolint:gosec // fitsCompact has checked the ranges
func encodeCompact(b []byte, f *ledger.CacheEntry) []byte {
	var flags byte
	if f.Closed {
		flags = flagClosed
	}
	b = binary.BigEndian.AppendUint16(append(b, compactVersion, flags), uint16(f.Origin.Partition))
	b = binary.BigEndian.AppendUint64(b, uint64(f.FirstSeenAt.UnixMicro()))
	b = append(b, f.Origin.Topic[:]...)
	b = binary.BigEndian.AppendUint32(b, uint32(f.ExpiresAt.Sub(f.FirstSeenAt)/time.Second))
	b = binary.BigEndian.AppendUint32(b, uint32(f.Origin.Epoch))
	return binary.BigEndian.AppendUint64(b, uint64(f.Origin.Offset))
}

// decodeCompact parses compactSize bytes and reports whether they are in format 2.
func decodeCompact(b []byte) (ledger.CacheEntry, bool) {
	first := binary.BigEndian.Uint64(b[4:])
	expires := first + uint64(binary.BigEndian.Uint32(b[28:]))*1e6
	if b[0] != compactVersion || b[1]&^flagClosed != 0 || first > maxMicros || expires > maxMicros {
		return ledger.CacheEntry{}, false
	}
	origin := longOrigin(ledger.IngressKafka, b[12:])
	origin.Partition = int32(binary.BigEndian.Uint16(b[2:]))
	return ledger.CacheEntry{
		Origin: origin, Closed: b[1] == flagClosed,
		FirstSeenAt: time.UnixMicro(int64(first)).UTC(), ExpiresAt: time.UnixMicro(int64(expires)).UTC(),
	}, true
}

// compactKey is the Redis key of a ledger key in format 2.
func (h *Hot) compactKey(scope, key string) string {
	return h.compactName(newTexts(len(h.prefix)+digestSize), digestOf(scope, key))
}

func (h *Hot) compactName(t *texts, digest [16]byte) string {
	subtle.XORBytes(digest[:], digest[:], h.ledger[:])
	return t.name(h.prefix, digest)
}

// compactNames returns each key's name in format 2.
func (h *Hot) compactNames(keys []ledger.Key) []string {
	names := make([]string, len(keys))
	t := newTexts(len(keys) * (len(h.prefix) + digestSize))
	for i, k := range keys {
		names[i] = h.compactName(t, digestOf(k.Scope, k.Key))
	}
	return names
}

// bothNames returns each key's name in format 1 and then in format 2.
func (h *Hot) bothNames(keys []ledger.Key) []string {
	names := make([]string, 0, 2*len(keys))
	t := newTexts(len(keys) * (len(h.base) + len(h.prefix) + 2*digestSize))
	for _, k := range keys {
		digest := digestOf(k.Scope, k.Key)
		names = append(names, h.tagged(t.name(h.base, digest)), h.compactName(t, digest))
	}
	return names
}

// newest decodes a key's values of both formats and chooses as putSource would: the later
// row, or the tombstone of the same row.
func newest(full, compact string) (ledger.CacheEntry, bool) {
	if compact == "" {
		return decode([]byte(full))
	}
	a, hasA := decode([]byte(full))
	b, hasB := decode([]byte(compact))
	switch {
	case !hasA:
		return b, hasB
	case !hasB, a.FirstSeenAt.After(b.FirstSeenAt):
		return a, true
	case a.FirstSeenAt.Equal(b.FirstSeenAt) && !b.Closed:
		return a, true
	}
	return b, true
}
