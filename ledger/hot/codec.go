package hot

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"math"
	"strings"
	"time"

	"github.com/google/uuid"

	"dedupledger/ledger"
)

// ModeCanonical replaces any canonical hash mode in a decoded entry, because only a flag is stored.
const ModeCanonical = "canonical"

const (
	version   = 1
	valueSize = 88

	flagClosed    = 1 << 0
	flagCanonical = 1 << 1
	flagSole      = 1 << 2

	// maxMicros is 2^53-1: up to there the script's numbers, which are doubles,
	// are exact. It is reached in the year 2255.
	maxMicros = 1<<53 - 1
)

// errRange rejects an entry with impossible timestamps.
var errRange = errors.New("hot: a cache entry's timestamps are out of range")

// errOrigin rejects an entry that has an ID but not a Short origin.
var errOrigin = errors.New("hot: a cache entry with an ID must have a shortened origin")

// Short returns an origin as the cache stores it, for comparison with Get's result. Kafka
// origins are unchanged. Others keep the ingress and, as Attempt, the hex SHA-256(client ‖
// 0 ‖ attempt), cut to 16 bytes for the API.
func Short(o ledger.Origin) ledger.Origin {
	if o.Ingress == ledger.IngressKafka {
		o.Client, o.Attempt = "", ""
		return o
	}
	b := shortOrigin(o, uuid.Nil)
	return longOrigin(o.Ingress, b[:])
}

func shortOrigin(o ledger.Origin, id uuid.UUID) (b [32]byte) {
	if o.Ingress != ledger.IngressKafka {
		b = sha256.Sum256([]byte(o.Client + "\x00" + o.Attempt))
		if o.Ingress == ledger.IngressAPI {
			copy(b[16:], b[:16])
			copy(b[:16], id[:])
		}
		return b
	}
	copy(b[:16], o.Topic[:])
	binary.BigEndian.PutUint32(b[16:], uint32(o.Partition)) //nolint:gosec // lossless round trip
	binary.BigEndian.PutUint32(b[20:], uint32(o.Epoch))     //nolint:gosec // likewise
	binary.BigEndian.PutUint64(b[24:], uint64(o.Offset))    //nolint:gosec // likewise
	return b
}

func longOrigin(gate ledger.Ingress, b []byte) ledger.Origin {
	switch gate {
	case ledger.IngressKafka:
	case ledger.IngressAPI:
		return ledger.Origin{Ingress: gate, Attempt: hex.EncodeToString(b[16:])}
	case ledger.IngressImport:
		return ledger.Origin{Ingress: gate, Attempt: hex.EncodeToString(b)}
	}
	o := ledger.Origin{
		Ingress:   gate,
		Partition: int32(binary.BigEndian.Uint32(b[16:])), //nolint:gosec // lossless round trip
		Epoch:     int32(binary.BigEndian.Uint32(b[20:])), //nolint:gosec // likewise
		Offset:    int64(binary.BigEndian.Uint64(b[24:])), //nolint:gosec // likewise
	}
	copy(o.Topic[:], b)
	return o
}

// dedupID returns the dedup-id of an API entry, which cannot be derived from its shortened
// origin later. It is zero for other entries.
func dedupID(ledgerID uuid.UUID, f *ledger.CacheEntry) uuid.UUID {
	if f.Origin.Ingress != ledger.IngressAPI {
		return uuid.Nil
	}
	e := ledger.Entry{Scope: f.Scope, Key: f.Key, Origin: f.Origin}
	return e.ID(ledgerID)
}

// encode appends a cache entry's value to dst; on an error dst is as it was.
func encode(dst []byte, f *ledger.CacheEntry, id uuid.UUID) ([]byte, error) {
	first, expires := f.FirstSeenAt.UnixMicro(), f.ExpiresAt.UnixMicro()
	if first < 0 || first > maxMicros || expires < first || expires > maxMicros {
		return dst, errRange
	}
	dst = append(dst, make([]byte, valueSize)...)
	b := dst[len(dst)-valueSize:]
	b[0] = version
	if f.Closed {
		b[1] |= flagClosed
	}
	if f.HashMode != ledger.HashRaw {
		b[1] |= flagCanonical
	}
	if f.Sole {
		b[1] |= flagSole
	}
	b[3] = byte(f.Origin.Ingress)
	binary.BigEndian.PutUint64(b[4:], uint64(first))
	origin := shortOrigin(f.Origin, id)
	if f.ID != uuid.Nil && f.Origin.Ingress == ledger.IngressAPI { // it was read: its origin is short already
		copy(origin[:], f.ID[:])
		if n, err := hex.Decode(origin[16:], []byte(f.Origin.Attempt)); err != nil || n != 16 {
			return dst[:len(dst)-valueSize], errOrigin
		}
	}
	copy(b[12:], origin[:])
	binary.BigEndian.PutUint64(b[44:], uint64(expires))
	binary.BigEndian.PutUint32(b[52:], uint32(min(max(f.RetryCount, 0), math.MaxUint32)))
	copy(b[56:], f.PayloadSHA256[:])
	return dst, nil
}

// decode parses a value and reports whether it has one of our formats. Scope, Key and Inserted are not stored.
func decode(b []byte) (ledger.CacheEntry, bool) {
	if len(b) == compactSize {
		return decodeCompact(b)
	}
	if len(b) != valueSize || b[0] != version || b[1]&^(flagClosed|flagCanonical|flagSole) != 0 || b[2] != 0 {
		return ledger.CacheEntry{}, false
	}
	gate := ledger.Ingress(b[3])
	first, expires := binary.BigEndian.Uint64(b[4:]), binary.BigEndian.Uint64(b[44:])
	if gate < ledger.IngressKafka || gate > ledger.IngressImport || first > maxMicros || expires < first || expires > maxMicros {
		return ledger.CacheEntry{}, false
	}
	f := ledger.CacheEntry{
		Origin:      longOrigin(gate, b[12:44]),
		HashMode:    ledger.HashRaw,
		FirstSeenAt: time.UnixMicro(int64(first)).UTC(),
		ExpiresAt:   time.UnixMicro(int64(expires)).UTC(),
		RetryCount:  int64(binary.BigEndian.Uint32(b[52:])),
		Closed:      b[1]&flagClosed != 0,
		Sole:        b[1]&flagSole != 0,
	}
	if b[1]&flagCanonical != 0 {
		f.HashMode = ModeCanonical
	}
	if gate == ledger.IngressAPI {
		copy(f.ID[:], b[12:28])
	}
	copy(f.PayloadSHA256[:], b[56:])
	return f, true
}

// keyOf is the Redis key of a ledger key; base is prefix, ledger id and colon.
func keyOf(base, scope, key string) string {
	return newTexts(len(base)+digestSize).name(base, digestOf(scope, key))
}

// digestOf is what the names of both formats hold of a ledger key.
func digestOf(scope, key string) [16]byte {
	var text [320]byte // a scope has at most 81 bytes, a key 200
	sum := sha256.Sum256(append(append(append(text[:0], scope...), 0), key...))
	return [16]byte(sum[:])
}

// digestSize is the length of a digest in a name.
const digestSize = 22

// texts builds the names and values of a batch in one allocation.
type texts struct{ all strings.Builder }

func newTexts(size int) *texts {
	t := &texts{}
	t.all.Grow(size)
	return t
}

func (t *texts) add(prefix string, rest []byte) string {
	from := t.all.Len()
	t.all.WriteString(prefix)
	t.all.Write(rest)
	return t.all.String()[from:]
}

func (t *texts) name(prefix string, digest [16]byte) string {
	var text [digestSize]byte
	base64.RawURLEncoding.Encode(text[:], digest[:])
	return t.add(prefix, text[:])
}
