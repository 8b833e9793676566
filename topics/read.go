package topics

import (
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

var (
	// ErrForeignRecord says that a record in an output topic was not written by
	// the filter: it has neither dedup-status nor dedup-origin.
	ErrForeignRecord = errors.New("not an output of the filter")
	// ErrMalformed says that a header of the filter is missing or cannot be read:
	// somebody else wrote the record, or changed it.
	ErrMalformed = errors.New("malformed output header")
)

// Output holds the parsed headers of an output record. Recovery rebuilds ledger
// rows from it (ARCHITECTURE §4).
type Output struct {
	Verdict  ledger.Verdict // New too for a released copy
	Released bool
	Origin   RecordAddress  // the raw record; see RecordAddress.In
	ID       uuid.UUID      // dedup-id; zero outside clean
	TopicID  ledger.TopicID // of the raw topic; zero in clean and in outputs of release 0.1.0
	// Scope is the record's tenant:flow, or zero if it was malformed. The rules map it
	// to a ledger scope.
	Scope         Scope
	Key           string   // "" for an INVALID without one
	Aliases       []string // complete for NEW; may be omitted otherwise
	Matched       string   // the key that matched, if an alias was involved
	Envelope      string   // as in ledger.Document; may be omitted
	LedgerScope   string   // "" unless the output names it
	Feed          string   // "" unless an answer has decided the record
	Reason        string
	PayloadSHA256 [32]byte
	FirstSeenAt   time.Time // of the row, UTC; zero for INVALID
	ExpiresAt     time.Time
	// WindowStart and WindowEnd are set for a NEW under window_clock: record.
	WindowStart, WindowEnd time.Time
	SourceService          string
	Bytes                  int64  // size of the raw value; 0 if unknown
	DuplicateNumber        int64  // dedup-retry-count; 0 if unknown
	Reference              bool   // the value is not the payload
	ReplayID               string // set on replayed copies, which recovery skips
}

// ReadOutput parses the filter's headers, using the last of each name. Headers may
// be forged, so it returns only values that the ledger can store, or an error
// wrapping ErrForeignRecord or ErrMalformed. Errors never include header values.
func ReadOutput(rec *kgo.Record) (Output, error) {
	_, hasStatus := Last(rec.Headers, HeaderStatus)
	_, hasOrigin := Last(rec.Headers, HeaderOrigin)
	if !hasStatus && !hasOrigin {
		return Output{}, ErrForeignRecord
	}
	r := headerReader{headers: rec.Headers}
	o := Output{
		Origin:        r.address(HeaderOrigin),
		TopicID:       ledger.TopicID(r.uuid(HeaderTopicID, false)),
		Reason:        r.reason(),
		Feed:          r.feed(),
		PayloadSHA256: r.hash(HeaderSHA256),
		SourceService: SourceService(rec.Headers),
		Bytes:         int64(len(rec.Value)),
	}
	o.Verdict, o.Released = r.status()
	if n, ok := parseNumber(r.last(HeaderRetryCount), math.MaxInt32); ok {
		o.DuplicateNumber = n
	}
	o.ReplayID = cleanText(r.last(HeaderReplayID), maxKey)
	if o.Reference = r.last(HeaderPayload) != ""; o.Reference {
		o.Bytes = r.size()
	}
	switch {
	case o.Verdict == ledger.Invalid:
		r.readInvalid(&o)
	case o.Verdict == ledger.New && o.Reason == ledger.ReasonTombstone:
		o.Scope, o.ID = r.scope(), r.id(true)
	case o.Verdict == ledger.Seen && o.Reason == ledger.ReasonHeldTombstone,
		o.Verdict == ledger.Seen && o.Reason == ledger.ReasonFeedRepeats && r.last(HeaderKey) == "":
		o.Scope, o.ID = r.scope(), r.id(false)
	default:
		r.readJudged(&o)
	}
	if r.err != nil {
		return Output{}, r.err
	}
	return o, nil
}

// MayBeFrom reports whether the output names this raw topic and no other topic ID.
// Without a TopicID, only Epoch can rule out another topic of the same name.
func (o *Output) MayBeFrom(name string, id ledger.TopicID) bool {
	return o.Origin.In(name, id) && (o.TopicID == id || o.TopicID == ledger.TopicID{})
}

// Epoch finds the raw record's leader epoch, which has no header, by searching
// [from, to] for the one that yields the dedup-id (ARCHITECTURE §3). It returns
// false if there is no ID or no match.
func (o *Output) Epoch(topic ledger.TopicID, from, to int32) (int32, bool) {
	if o.ID == uuid.Nil {
		return 0, false
	}
	// Search newest first, since recovery reads recent records. int64 avoids overflow
	// at the bounds.
	for e := int64(to); e >= int64(from); e-- {
		origin := ledger.Origin{Topic: topic, Partition: o.Origin.Partition, Epoch: int32(e), Offset: o.Origin.Offset} //nolint:gosec // between two int32
		if origin.ID() == o.ID {
			return origin.Epoch, true
		}
	}
	return 0, false
}

// headerReader keeps the first error, so callers need only one check.
type headerReader struct {
	headers []kgo.RecordHeader
	err     error
}

func (r *headerReader) fail(name, want string) {
	if r.err == nil {
		r.err = fmt.Errorf("%s is not %s: %w", name, want, ErrMalformed)
	}
}

func (r *headerReader) last(name string) string {
	value, _ := Last(r.headers, name)
	return string(value)
}

// readJudged parses the headers of a NEW, SEEN or DRIFT record.
func (r *headerReader) readJudged(o *Output) {
	o.Scope = r.scope()
	if o.Key = r.key(); o.Key == "" {
		r.fail(HeaderKey, "present")
	}
	o.Aliases = r.aliases(o.Key)
	o.Matched, o.Envelope = r.keyOf(HeaderMatched), r.keyOf(HeaderEnvelope)
	if namespace := r.last(HeaderNamespace); namespace != "" {
		o.LedgerScope = o.Scope.Tenant + ":" + namespace
		if _, err := ParseScope(o.LedgerScope); err != nil {
			r.fail(HeaderNamespace, "a namespace")
		}
	}
	o.FirstSeenAt = r.time(HeaderFirstSeenAt)
	o.ExpiresAt = r.time(HeaderExpiresAt)
	if !o.ExpiresAt.After(o.FirstSeenAt) {
		r.fail(HeaderExpiresAt, "after "+HeaderFirstSeenAt)
	}
	o.WindowStart, o.WindowEnd = r.recordWindow()
	o.ID = r.id(o.Verdict == ledger.New)
}

// id parses dedup-id. Every record in clean has one, including those sent there by
// observe mode.
func (r *headerReader) id(must bool) uuid.UUID { return r.uuid(HeaderID, must) }

func (r *headerReader) uuid(name string, must bool) uuid.UUID {
	text := r.last(name)
	if text == "" && !must {
		return uuid.Nil
	}
	id, ok := parseUUID(text)
	if !ok {
		r.fail(name, "a UUID")
	}
	return id
}

// readInvalid parses an INVALID record, which has no times and may lack key, scope
// and ID.
func (r *headerReader) readInvalid(o *Output) {
	o.ID = r.id(false)
	o.Key = r.key()
	if r.last(HeaderScope) != "" {
		o.Scope = r.scope()
	}
	if o.Reason == "" {
		r.fail(HeaderReason, "present")
	}
}

func (r *headerReader) status() (v ledger.Verdict, released bool) {
	switch text := r.last(HeaderStatus); text {
	case StatusReleased:
		return ledger.New, true
	case ledger.New.String():
		return ledger.New, false
	case ledger.Seen.String():
		return ledger.Seen, false
	case ledger.Drift.String():
		return ledger.Drift, false
	case ledger.Invalid.String():
		return ledger.Invalid, false
	default:
		r.fail(HeaderStatus, "one of NEW, RELEASED, SEEN, DRIFT, INVALID")
		return 0, false
	}
}

func (r *headerReader) address(name string) RecordAddress {
	p, err := ParseRecordAddress(r.last(name))
	if err != nil {
		r.fail(name, "topic/partition/offset")
	}
	return p
}

func (r *headerReader) scope() Scope {
	s, err := ParseScope(r.last(HeaderScope))
	if err != nil {
		r.fail(HeaderScope, "tenant:flow")
	}
	return s
}

// key accepts up to 200 visible ASCII characters, the column's limit. Package
// msgkey defines the grammar.
func (r *headerReader) key() string { return r.keyOf(HeaderKey) }

func (r *headerReader) keyOf(name string) string {
	key := r.last(name)
	if !isKey(key) {
		r.fail(name, "a key")
		return ""
	}
	return key
}

func isKey(text string) bool {
	ok := len(text) <= maxKey
	for i := 0; ok && i < len(text); i++ {
		ok = text[i] > ' ' && text[i] < 0x7f
	}
	return ok
}

// aliases accepts distinct keys that differ from the primary key.
func (r *headerReader) aliases(key string) []string {
	text := r.last(HeaderAliases)
	if text == "" {
		return nil
	}
	all := strings.Split(text, " ")
	for i, alias := range all {
		if alias == "" || !isKey(alias) || alias == key || slices.Contains(all[:i], alias) || i >= ledger.MaxAliases {
			r.fail(HeaderAliases, "a list of keys")
			return nil
		}
	}
	return all
}

func (r *headerReader) reason() string {
	reason := r.last(HeaderReason)
	ok := len(reason) <= maxReason
	for i := 0; ok && i < len(reason); i++ {
		c := reason[i]
		ok = 'a' <= c && c <= 'z' || '0' <= c && c <= '9' || c == '.' || c == '_' || c == '-' || c == '/'
	}
	if !ok {
		r.fail(HeaderReason, "a reason code")
		return ""
	}
	return reason
}

func (r *headerReader) feed() string {
	id := r.last(HeaderFeed)
	if len(id) > maxReason || strings.Trim(id, "0123456789abcdef") != "" {
		r.fail(HeaderFeed, "the ID of a feed")
		return ""
	}
	return id
}

// size parses the payload size. Outputs of version 0.1 have none.
func (r *headerReader) size() int64 {
	text := r.last(HeaderBytes)
	if text == "" {
		return 0
	}
	n, ok := parseNumber(text, math.MaxInt32)
	if !ok {
		r.fail(HeaderBytes, "a number of bytes")
	}
	return n
}

func (r *headerReader) hash(name string) (sum [32]byte) {
	text, _ := Last(r.headers, name)
	if len(text) != hashLength {
		r.fail(name, "64 hex digits")
		return sum
	}
	if _, err := hex.Decode(sum[:], text); err != nil {
		r.fail(name, "64 hex digits")
		return [32]byte{}
	}
	return sum
}

// time parses an RFC 3339 time in the years 1970 to 9999 and truncates it to
// microseconds.
func (r *headerReader) time(name string) time.Time {
	t, err := time.Parse(time.RFC3339Nano, r.last(name))
	if err != nil || t.UTC().Year() < 1970 || t.UTC().Year() > 9999 {
		r.fail(name, "an RFC 3339 time")
		return time.Time{}
	}
	return time.UnixMicro(t.UnixMicro()).UTC()
}
