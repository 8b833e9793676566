package topics

import (
	"fmt"
	"strconv"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

// Decision is the verdict on one raw record, with the data for its output headers.
type Decision struct {
	Origin          ledger.Origin // of this record
	Scope           string        // tenant:flow; "" where it cannot be read
	Key             string        // the final key; "" where there is none
	Aliases         []ledger.Key  // further keys of the record
	Matched         string        // as ledger.Result
	Namespace       string        // of the row, if the record's flow and key do not tell it
	Verdict         ledger.Verdict
	Reason          string // reason code, or ""
	PayloadSHA256   [32]byte
	Entry           ledger.Entry    // the live row; for a NEW its own. Not read for INVALID
	DuplicateNumber int64           // for SEEN and DRIFT: the duplicate count, including this one
	Omit            bool            // write the duplicate without its value
	Observed        bool            // observe mode: send to clean whatever the verdict
	InputKey        string          // for INVALID: the producer's dedup-key in canonical form, if any
	Document        DocumentHeaders // zero for a plain message
	JudgedAt        time.Time       // the ledger's time of the verdict
}

// hasRow is false for a dead letter, a tombstone and a duplicate without a key.
func (f *Decision) hasRow() bool {
	isTombstone := f.Reason == ledger.ReasonTombstone || f.Reason == ledger.ReasonHeldTombstone
	lacksKey := f.Verdict == ledger.Seen && f.Key == ""
	return f.Verdict != ledger.Invalid && !isTombstone && !lacksKey
}

// Builder builds the output records of one raw topic. Outputs share the input's
// key, value and headers, so the input must not change until they are produced. A
// Builder is not safe for concurrent use.
type Builder struct {
	route                  *Route
	clean                  target
	duplicates, deadLetter map[string]target // existing topics by scope
	rawCount               int32
	count                  func(topic string) int32
	name                   func(ledger.TopicID) string

	arena                        *Arena
	cleanWindow, duplicateWindow windowText
	judgedAt                     timeText
}

// target is an output topic with its number of partitions.
type target struct {
	topic string
	count int32 // 0 if the topic is missing
}

// maxTargets bounds the per-scope cache, because producers choose the scopes.
const maxTargets = 1024

// NewBuilder returns a Builder for a route. name resolves the topic ID of a key's
// first record and should fall back to the ID as text, like Layout.Name.
func NewBuilder(route *Route, l *Layout, name func(ledger.TopicID) string) (*Builder, error) {
	b := &Builder{
		route: route, rawCount: l.Count(route.Raw), count: l.Count, name: name, arena: new(Arena),
		duplicates: map[string]target{}, deadLetter: map[string]target{},
	}
	for _, topic := range route.Known() {
		if l.Count(topic) < 1 {
			return nil, fmt.Errorf("raw topic %q: the partition count of output topic %q is unknown", route.Raw, topic)
		}
	}
	if b.rawCount < 1 {
		return nil, fmt.Errorf("raw topic %q: the partition count is unknown", route.Raw)
	}
	b.clean = target{route.Clean, l.Count(route.Clean)}
	return b, nil
}

// Use makes b build its records in a. They are then valid until a is reset.
func (b *Builder) Use(a *Arena) { b.arena = a }

// target returns the output topic of a scope. scope is "" if it was malformed.
func (b *Builder) target(known map[string]target, of func(Scope) string, scope string) target {
	if t, ok := known[scope]; ok {
		return t
	}
	s, _ := ParseScope(scope) // unreadable: the zero scope
	t := target{topic: of(s)}
	if t.count = b.count(t.topic); t.count == 0 {
		return t // do not cache a missing topic
	}
	if len(known) >= maxTargets {
		clear(known)
	}
	known[scope] = t
	return t
}

// Output builds a record's output: clean for NEW, a correction or Observed,
// duplicates for SEEN and any other DRIFT, dead-letter for INVALID. A per-scope topic may
// be missing, so check Layout.Count before producing.
func (b *Builder) Output(in *kgo.Record, f *Decision) *kgo.Record {
	switch {
	case f.Verdict == ledger.New || f.Observed || ledger.IsCorrection(f.Verdict, f.Reason):
		return b.Clean(in, f)
	case f.Verdict == ledger.Seen || f.Verdict == ledger.Drift:
		return b.Duplicate(in, f)
	default:
		return b.DeadLetter(in, f)
	}
}

// Clean copies the key, value, timestamp and producer headers and appends the
// filter's headers. A correction or observed duplicate gets its own ID, because
// consumers treat it as a separate message. A tombstone or observed INVALID record has
// no times and may have no key.
func (b *Builder) Clean(in *kgo.Record, f *Decision) *kgo.Record {
	ours := 9 // with the one that Stamp adds
	if f.Reason != "" {
		ours++
	}
	own, timed := in.Topic, 0
	if f.Verdict == ledger.New && !f.Entry.WindowEnd.IsZero() {
		ours, timed = ours+1, len(HeaderWindow)+2*timeLength+1
	}
	version := 0
	if f.isLaterVersion() {
		ours, version = ours+1, len(HeaderVersionOf)+uuidLength
	}
	if len(f.Aliases) > 0 || f.Matched != "" {
		ours += 2
		if len(own) > uuidLength && cleanNames+cleanFixed+timed+version+len(own)+len(f.Key)+len(f.Scope)+len(f.Reason)+aliasesLength(f)+matchedLength(f) > maxOurHeaders {
			own = f.Origin.Topic.String()
		}
	}
	w := b.newHeaderWriter(in, f, ours, cleanFixed+timed+version+len(own))
	w.optional(HeaderKey, f.Key)
	w.text(HeaderScope, f.Scope)
	id := f.Origin.ID()
	w.uuid(HeaderID, id)
	if version > 0 {
		w.uuid(HeaderVersionOf, f.Entry.FirstID())
	}
	w.text(HeaderStatus, f.Verdict.String())
	w.address(HeaderOrigin, own, f.Origin)
	if f.hasRow() {
		w.window(&f.Entry, &b.cleanWindow)
	}
	if timed > 0 {
		w.recordWindow(in, &f.Entry)
	}
	w.hash(HeaderSHA256, &f.PayloadSHA256)
	w.optional(HeaderReason, f.Reason)
	w.optional(HeaderMatched, f.Matched)
	w.optional(HeaderNamespace, f.Namespace)
	w.aliases(f.Aliases)
	w.document(&f.Document, in)
	if f.Verdict == ledger.Drift && f.DuplicateNumber > 0 { // recovery orders the versions by it
		w.ifItFits(HeaderRetryCount, strconv.FormatInt(f.DuplicateNumber, 10), in.Headers)
	}
	w.facts(&f.Document.Facts)
	return b.record(in, b.clean, w.headers)
}

// Duplicate builds the audit copy of a duplicate, with details of the first
// record. With Omit it has no value and carries HeaderPayload.
func (b *Builder) Duplicate(in *kgo.Record, f *Decision) *kgo.Record {
	if f.Verdict == ledger.Seen && !f.hasRow() { // it has no key, and so no first record
		w := b.rowlessHeaders(in, f, ledger.Seen)
		w.outcome(f)
		w.judged(f, &b.judgedAt)
		return b.record(in, b.target(b.duplicates, b.route.Duplicates, f.Scope), w.headers)
	}
	own, first := in.Topic, ""
	if f.Entry.Origin.Ingress == ledger.IngressKafka {
		first = b.name(f.Entry.Origin.Topic)
	}
	// To keep the headers below 1 KiB, replace long topic names with IDs, starting
	// with the first record's. The matched key is always written, because recovery
	// finds the row by it. Aliases are written if they fit.
	room := maxOurHeaders - duplicateFixed - len(f.Key) - len(f.Scope) - len(f.Reason) - matchedLength(f)
	if len(own)+len(first) > room && first != "" {
		first = f.Entry.Origin.Topic.String()
	}
	if len(own)+len(first) > room {
		own = f.Origin.Topic.String()
	}
	w := b.newHeaderWriter(in, f, 19, widest(in)+outcomeLength+timeLength)
	w.text(HeaderKey, f.Key)
	w.text(HeaderScope, f.Scope)
	w.text(HeaderStatus, f.Verdict.String())
	w.address(HeaderOrigin, own, f.Origin)
	w.uuid(HeaderTopicID, uuid.UUID(f.Origin.Topic))
	w.window(&f.Entry, &b.duplicateWindow)
	if first != "" { // an API registration has no record address
		w.address(HeaderFirstOrigin, first, f.Entry.Origin)
		w.uuid(HeaderFirstID, f.Entry.Origin.ID())
	}
	w.hash(HeaderFirstSHA256, &f.Entry.PayloadSHA256)
	w.hash(HeaderSHA256, &f.PayloadSHA256)
	w.number(HeaderRetryCount, f.DuplicateNumber)
	w.optional(HeaderReason, f.Reason)
	w.optional(HeaderMatched, f.Matched)
	w.optional(HeaderNamespace, f.Namespace)
	if aliasesLength(f) <= room-len(own)-len(first) {
		w.aliases(f.Aliases)
	}
	if f.Omit {
		w.without(PayloadOmitted, len(in.Value))
	}
	w.document(&f.Document, in)
	w.outcome(f)
	w.judged(f, &b.judgedAt)
	w.facts(&f.Document.Facts)
	out := b.record(in, b.target(b.duplicates, b.route.Duplicates, f.Scope), w.headers)
	if f.Omit {
		out.Value = nil
	}
	return out
}

// DeadLetter builds the copy of an INVALID record with its reason code. A record
// above max_record_bytes becomes a reference.
func (b *Builder) DeadLetter(in *kgo.Record, f *Decision) *kgo.Record {
	if f.Reason == CodeRecordTooLarge {
		return b.Reference(in, f, time.Time{})
	}
	w := b.rowlessHeaders(in, f, ledger.Invalid)
	w.input(in, f.InputKey)
	w.judged(f, &b.judgedAt)
	return b.record(in, b.dead(f), w.headers)
}

// Reference builds a dead letter without the value. HeaderOrigin points to the raw
// record. A non-zero at replaces the timestamp, in case dead-letter rejected that;
// HeaderTimestamp then keeps it.
// A reference must always fit, so a key or producer headers beyond 32 KiB in total
// are dropped too.
func (b *Builder) Reference(in *kgo.Record, f *Decision, at time.Time) *kgo.Record {
	bare := *in
	bare.Value = nil
	if len(bare.Key) > maxReferenceCarries {
		bare.Key = nil
	}
	size := len(bare.Key)
	for i := range in.Headers {
		size += len(in.Headers[i].Key) + len(in.Headers[i].Value) + headerOverhead
	}
	if size > maxReferenceCarries {
		bare.Headers = nil
	}
	if !at.IsZero() {
		bare.Timestamp = at
	}
	w := b.rowlessHeaders(&bare, f, ledger.Invalid)
	w.without(PayloadReference, len(in.Value))
	if !at.IsZero() {
		w.number(HeaderTimestamp, max(RecordTime(in).UnixMilli(), -1))
	}
	w.judged(f, &b.judgedAt)
	out := b.record(&bare, b.dead(f), w.headers)
	// Use the partition that the full record would have had.
	out.Partition = Partition(in.Key, in.Partition, b.rawCount, b.dead(f).count)
	return out
}

func (b *Builder) dead(f *Decision) target {
	return b.target(b.deadLetter, b.route.DeadLetter, f.Scope)
}

func (b *Builder) rowlessHeaders(in *kgo.Record, f *Decision, v ledger.Verdict) headerWriter {
	w := b.newHeaderWriter(in, f, 11, widest(in)+timeLength)
	w.optional(HeaderKey, f.Key)
	w.optional(HeaderScope, f.Scope)
	w.text(HeaderStatus, v.String())
	w.address(HeaderOrigin, in.Topic, f.Origin)
	w.uuid(HeaderTopicID, uuid.UUID(f.Origin.Topic))
	w.hash(HeaderSHA256, &f.PayloadSHA256)
	w.text(HeaderReason, f.Reason)
	w.document(&DocumentHeaders{Feed: f.Document.Feed}, in) // without a row it names no envelope
	return w
}

func (b *Builder) record(in *kgo.Record, to target, headers []kgo.RecordHeader) *kgo.Record {
	out := &b.arena.records.take(1)[:1][0]
	*out = kgo.Record{
		Key:       in.Key,
		Value:     in.Value,
		Headers:   headers,
		Timestamp: in.Timestamp,
		Topic:     to.topic,
		Partition: Partition(in.Key, in.Partition, b.rawCount, to.count),
	}
	return out
}
