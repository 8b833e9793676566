package topics

import (
	"encoding/hex"
	"strconv"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

const (
	timeLength     = len("2006-01-02T15:04:05.000000Z")
	uuidLength     = 36
	hashLength     = 64
	numberLength   = 19                        // of an int64
	sizeLength     = 10                        // of an int32
	addressLength  = 1 + 10 + 1 + numberLength // excluding the topic
	statusLength   = len(StatusReleased)
	outcomeLength  = len("resend") // or "review"
	headerOverhead = 10            // two varint lengths of a header on the wire, at most

	// valueFixed bounds the size of a record's header values, excluding key, scope,
	// reason and topic names.
	valueFixed = statusLength + 2*addressLength + 2*timeLength + 2*uuidLength + 2*hashLength + numberLength + len(PayloadReference) + sizeLength

	// cleanFixed is the same bound for a clean record.
	cleanFixed = statusLength + addressLength + 2*timeLength + uuidLength + hashLength

	// cleanNames is the size of a clean record's header names, excluding the alias
	// headers.
	cleanNames = len(HeaderKey) + len(HeaderScope) + len(HeaderID) + len(HeaderStatus) + len(HeaderOrigin) +
		len(HeaderFirstSeenAt) + len(HeaderExpiresAt) + len(HeaderSHA256) + len(HeaderReason)

	// duplicateFixed is valueFixed plus the header names of a duplicate.
	duplicateFixed = valueFixed + len(HeaderKey) + len(HeaderScope) + len(HeaderStatus) + len(HeaderOrigin) + len(HeaderTopicID) +
		len(HeaderFirstSeenAt) + len(HeaderExpiresAt) + len(HeaderFirstOrigin) + len(HeaderFirstID) +
		len(HeaderFirstSHA256) + len(HeaderSHA256) + len(HeaderRetryCount) + len(HeaderReason) + len(HeaderPayload) + len(HeaderBytes)
)

// widest is valueFixed with two topics' names or ids.
func widest(in *kgo.Record) int { return valueFixed + 2*max(len(in.Topic), uuidLength) }

// headerWriter builds a record's headers. The values share one buffer, and their
// capacity is capped so that appending to one cannot overwrite the next.
type headerWriter struct {
	headers []kgo.RecordHeader
	buf     []byte
}

// newHeaderWriter copies the producer's headers and reserves room for ours more.
// fixed is their size excluding keys, scope and reason.
func (b *Builder) newHeaderWriter(in *kgo.Record, f *Decision, ours, fixed int) headerWriter {
	size := fixed + len(f.Key) + len(f.Scope) + len(f.Reason) + aliasesLength(f) + matchedLength(f)
	further, furtherBytes := f.Document.size()
	w := headerWriter{
		headers: b.arena.headers.take(countForeign(in.Headers) + ours + further),
		buf:     b.arena.values.take(size + furtherBytes),
	}
	w.headers = appendForeign(w.headers, in.Headers)
	return w
}

// aliasesLength returns the size of the aliases header, including its name.
func aliasesLength(f *Decision) int {
	if len(f.Aliases) == 0 {
		return 0
	}
	n := len(HeaderAliases) + len(f.Aliases) - 1
	for i := range f.Aliases {
		n += len(f.Aliases[i].Key)
	}
	return n
}

// matchedLength returns the size of the headers that say which row has matched.
func matchedLength(f *Decision) (n int) {
	if f.Matched != "" {
		n = len(HeaderMatched) + len(f.Matched)
	}
	if f.Namespace != "" {
		n += len(HeaderNamespace) + len(f.Namespace)
	}
	return n
}

// ifItFits writes a value unless our headers would then exceed their limit.
func (w *headerWriter) ifItFits(name, value string, foreign []kgo.RecordHeader) {
	if value == "" {
		return
	}
	size := len(w.buf) + len(name) + len(value)
	for _, h := range w.headers[countForeign(foreign):] {
		size += len(h.Key)
	}
	if size < maxOurHeaders {
		w.text(name, value)
	}
}

// outcome must follow the headers that are written only if they fit. Recovery reads those, so
// none may give way to it, and it does not count towards maxOurHeaders.
func (w *headerWriter) outcome(f *Decision) {
	w.text(HeaderOutcome, ledger.OutcomeOf(f.Verdict, f.Reason).String())
}

// judged, like outcome, comes after the headers that are written only if they fit.
func (w *headerWriter) judged(f *Decision, last *timeText) {
	if !f.JudgedAt.IsZero() {
		w.add(HeaderJudgedAt, len(w.buf), append(w.buf, last.of(f.JudgedAt)...))
	}
}

// aliases writes the keys separated by spaces, which keys cannot contain.
func (w *headerWriter) aliases(keys []ledger.Key) {
	if len(keys) == 0 {
		return
	}
	b := w.buf
	for i := range keys {
		if i > 0 {
			b = append(b, ' ')
		}
		b = append(b, keys[i].Key...)
	}
	w.add(HeaderAliases, len(w.buf), b)
}

// add appends a header whose value is buf[start:].
func (w *headerWriter) add(name string, start int, buf []byte) {
	w.buf = buf
	w.headers = append(w.headers, kgo.RecordHeader{Key: name, Value: buf[start:len(buf):len(buf)]})
}

func (w *headerWriter) text(name, value string) {
	w.add(name, len(w.buf), append(w.buf, value...))
}

// optional leaves an empty value out.
func (w *headerWriter) optional(name, value string) {
	if value != "" {
		w.text(name, value)
	}
}

func (w *headerWriter) number(name string, n int64) {
	w.add(name, len(w.buf), strconv.AppendInt(w.buf, n, 10))
}

// without records why the payload is absent, and its size, which recovery needs
// for dedup_hour.
func (w *headerWriter) without(why string, bytes int) {
	w.text(HeaderPayload, why)
	w.number(HeaderBytes, int64(bytes))
}

func (w *headerWriter) hash(name string, sum *[32]byte) {
	w.add(name, len(w.buf), hex.AppendEncode(w.buf, sum[:]))
}

// uuid writes the form of RFC 9562 §4 in place; id.String() would allocate.
func (w *headerWriter) uuid(name string, id uuid.UUID) {
	b := hex.AppendEncode(w.buf, id[:4])
	for _, part := range [][]byte{id[4:6], id[6:8], id[8:10], id[10:]} {
		b = hex.AppendEncode(append(b, '-'), part)
	}
	w.add(name, len(w.buf), b)
}

func (w *headerWriter) address(name, topic string, o ledger.Origin) {
	w.add(name, len(w.buf), RecordAddress{topic, o.Partition, o.Offset}.append(w.buf))
}

// window writes the row's first-seen and expiry times.
func (w *headerWriter) window(e *ledger.Entry, last *windowText) {
	w.add(HeaderFirstSeenAt, len(w.buf), append(w.buf, last.firstSeen.of(e.FirstSeenAt)...))
	w.add(HeaderExpiresAt, len(w.buf), append(w.buf, last.expires.of(e.ExpiresAt)...))
}

// windowText caches the last formatted times, which the new rows of a chunk share.
type windowText struct{ firstSeen, expires timeText }

type timeText struct {
	time time.Time
	text []byte
}

func (c *timeText) of(t time.Time) []byte {
	if c.text == nil || !t.Equal(c.time) {
		c.time, c.text = t, appendTime(c.text[:0], t)
	}
	return c.text
}
