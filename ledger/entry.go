package ledger

import (
	"crypto/sha256"
	"encoding/binary"
	"time"

	"github.com/google/uuid"
)

// MaxChunk is the largest number of API requests, imported lines or recovered outputs in one statement.
const MaxChunk = 500

// MaxKafkaChunk is the largest number of registrations in one Chunk. A backlog is limited by
// PostgreSQL's CPU, and larger statements spend less of it on each record.
const MaxKafkaChunk = 2000

// MaxAliases limits a record's additional keys, so that clean-topic headers stay below 1 KiB.
const MaxAliases = 2

// UnreadableScope is the scope under which records with a malformed scope are counted.
const UnreadableScope = "?:?"

// HashRaw is the mode of a plain SHA-256 of the value. Hashes of two modes are
// never compared.
const HashRaw = "raw"

// Key is one key of a record in its ledger scope.
type Key struct {
	Scope  string        // ledger scope: tenant:flow, or tenant:namespace
	Key    string        // canonical, at most 200 ASCII characters (internal/core/msgkey)
	Window time.Duration // whole seconds, 1 s to 400 days
}

// Digest is the first 8 bytes of SHA-256(scope ‖ 0 ‖ key), big endian, as the
// column h. It only finds candidates; scope and key are always compared too. The key
// counts WithoutIssuer, so that one lookup finds a document with and without it.
func (k Key) Digest() int64 {
	var text [maxScope + 1 + maxKey]byte // only invalid, longer keys allocate
	b := append(text[:0], k.Scope...)
	b = append(b, 0)
	sum := sha256.Sum256(append(b, WithoutIssuer(k.Key)...))
	return int64(binary.BigEndian.Uint64(sum[:8])) //nolint:gosec // the sign of a digest is irrelevant
}

// Column limits, in characters.
const (
	maxScope = 81
	maxKey   = 200
)

// Registration is one record to register.
type Registration struct {
	// Where the record comes from.

	Origin        Origin
	TenantFlow    string    // tenant:flow the record is counted under, or UnreadableScope
	TenantName    string    // as the producer wrote it, if TenantFlow has its hash; at most MaxTenantName bytes
	SourceService string    // at most 40 characters of valid UTF-8 without NUL, or ""
	Attempt       string    // "client/attempt" of the API registration this record takes over, or ""
	RecordTime    time.Time // timestamp of the Kafka record, or zero

	// Which message it is.

	// Keys are the primary key and then at most MaxAliases aliases, in one ledger
	// scope and with one window. Empty: the record is INVALID and Reason says why.
	Keys []Key
	// FormerKeys are those that an imported document's file had before it could be read. One without
	// its Key stands for any transport ID of its ledger scope.
	FormerKeys []Key
	Reason     string   // reason code of an INVALID
	Sender     string   // of an INVALID without a key, if it is readable; encoded like a key's field
	Document   Document // zero for a plain message
	Facts      Facts    // for the output's headers; they are not stored

	// Its payload.

	Bytes           int64 // size of the record's value
	PayloadSHA256   [32]byte
	CanonicalSHA256 [32]byte // of HashMode; unset where HashMode is HashRaw
	HashMode        string   // HashRaw, or the mode of CanonicalSHA256
	InsertedRow     uint64   // see msgkey.Message.InsertedRow; it is not stored
	LogPosition     uint64   // see msgkey.Message.LogPosition; nor is this
	SharedPosition  uint64   // see msgkey.Message.SharedPosition; nor is this
	HashRevised     bool     // release 0.3.0 may have hashed it otherwise, so it never corrects a row of that time

	// The settings of its flow.

	Both        bool    // entry: both; the record may use either ingress
	Observe     bool    // mode: observe; it goes to clean whatever its verdict
	OnDrift     OnDrift // on_drift; an API request is never passed
	RecordClock bool    // window_clock: record; RecordTime then decides which window the record is in
}

// Entry is the ledger row that a registration found or created.
type Entry struct {
	Scope, Key      string
	Origin          Origin
	PayloadSHA256   [32]byte
	CanonicalSHA256 [32]byte
	HashMode        string
	FirstSeenAt     time.Time // UTC, PostgreSQL's clock
	ExpiresAt       time.Time
	// WindowEnd is the end of a window on the records' clock, which may precede FirstSeenAt. It
	// is zero on the ledger's clock, and in the result of a duplicate.
	WindowEnd  time.Time
	RetryCount int64 // duplicates so far, SEEN and DRIFT alike
	DriftCount int64
	// FactID is the row's dedup-id if it came from the cache, whose origins have no client, or if
	// a release made the row. Otherwise it is zero.
	FactID uuid.UUID
	// RepeatedID is set for a correction without a number: the dedup-id of the rejected delivery that it repeats, if any.
	RepeatedID uuid.UUID
}

// Advance moves a raw partition's position together with a chunk.
type Advance struct {
	Partition Partition
	Token     FencingToken
	Seq       int64    // what the session last wrote or read; a lower one in the row is refused
	Decided   Position // decided offset, checked like Seq
	NewD      Position // decided offset after this chunk
	Committed Position // committed offset
	Outputs   Outputs  // output end offsets at Committed
}

// Chunk is what one registration statement takes: at most MaxKafkaChunk records in
// poll order, and one Advance per raw partition among them. A ledger may call
// [Registration.TakeCopyKey] on the files in it.
type Chunk struct {
	Ingress       Ingress
	Advances      []Advance
	Registrations []Registration
	// LockWait, if positive, replaces the retries after lock contention with one wait of
	// this length, which ends in ErrLocked.
	LockWait time.Duration
	// Into is optional memory for Answer.Results, with one element per registration. A ledger
	// may overwrite it, even if the call fails, or ignore it.
	Into []Result
}

// Result is the outcome of one registration.
type Result struct {
	// Entry is the live row that matched or was created. For an alias it is the primary key's
	// row, which holds the counters.
	Entry Entry
	// Matched is the shared key if an alias was involved, or "" if the primary keys matched.
	Matched         string
	Inserted        bool  // made by this record in this call
	Orphan          bool  // this call closed an orphaned row of the key
	DuplicateNumber int64 // number of duplicates including this one; 0 for the first and its redelivery
	// Succeeds marks a row on the records' clock that may have been inserted while an earlier
	// row of its key is cached as live.
	Succeeds bool
	// Copy is the record's ordinal among the row's duplicates with the same verdict. Like
	// DuplicateNumber, it is stable on redelivery if its event is stored (sightings.keep_per_key).
	Copy int64
	// Refused is a reason code, such as "scope.fed_by_api", if the ledger refused the record.
	// Entry is then empty and the record is INVALID.
	Refused string
	// Drift is ReasonCorrection, ReasonRepeated, ReasonDropped, another reason that starts with "drift.", or "".
	Drift string
	Item  bool // a Kafka record that is DRIFT has a review item of its own
	Held  bool // the answer for its feed holds an equal file
}

// Answer is the outcome of a Chunk. Results and Seqs are parallel to Registrations and
// Advances. INVALID records have empty results.
type Answer struct {
	Now     time.Time // PostgreSQL's clock after the locks
	Seqs    []int64
	Results []Result
	Server  string // the ID of the PostgreSQL server, if the ledger knows it
}

// MaxTenantName is the most bytes of a tenant's name that the ledger stores beside its hash.
const MaxTenantName = 200
