package decode

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/topics"
)

// NewInput validates topics.scope_from and topics.header_names, as topics.NewInput does.
func NewInput(scopeFrom []string, names map[string]string) (topics.Input, error) {
	return topics.NewInput(scopeFrom, names, msgkey.HeaderNames())
}

// Headers returns msgkey.Message.Header for a record. It is like topics.Input.Nth, except that
// msgkey.HeaderRecordKey is always the record key and never a header of that name, and that it
// understands msgkey.HeaderExact.
func Headers(in topics.Input, rec *kgo.Record) func(name string, back int) ([]byte, bool) {
	return func(name string, back int) ([]byte, bool) { return lookUpHeader(in, rec, name, back) }
}

func lookUpHeader(in topics.Input, rec *kgo.Record, name string, back int) (value []byte, ok bool) {
	if exact, is := strings.CutPrefix(name, msgkey.HeaderExact); is {
		if in.Renames(exact) { // the key rules store such names without case
			return nil, false
		}
		return topics.LastExact(rec.Headers, exact)
	}
	if !strings.EqualFold(name, msgkey.HeaderRecordKey) {
		return in.Nth(rec.Headers, name, back)
	}
	if back > 0 {
		return nil, false
	}
	return rec.Key, rec.Key != nil
}

// InputKey returns the producer's dedup-key in canonical form, or "" if it is missing or invalid.
func InputKey(rec *kgo.Record) string {
	sent, _ := topics.Last(rec.Headers, topics.HeaderKey)
	key, _ := msgkey.Explicit(sent)
	return key
}

// maxAttempt is the longest "client/attempt" that an API registration can have.
const maxAttempt = 200 + 1 + 200

// attemptOf returns the dedup-attempt header ("client/attempt"), which names the
// API registration that the record takes over. It returns "" if the header is
// absent or malformed.
func attemptOf(in topics.Input, headers []kgo.RecordHeader) string {
	value, ok := in.Header(headers, topics.HeaderAttempt)
	if !ok || len(value) > maxAttempt || bytes.IndexByte(value, '/') < 1 || bytes.IndexByte(value, 0) >= 0 || !utf8.Valid(value) {
		return ""
	}
	return string(value)
}
