package try

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// likeness counts the sampled keys that repeat their record key.
type likeness struct{ keys, alike int }

func (l *likeness) add(key string, recordKey []byte) {
	if key == "" || l.keys == sampleRecords {
		return
	}
	l.keys++
	_, fields, _ := strings.Cut(key, ":")
	for field := range strings.SplitSeq(fields, "/") {
		if text, err := url.PathUnescape(field); err != nil || !holds(recordKey, text) {
			return
		}
	}
	l.alike++
}

// holds reports whether a record key has a value: 17 is in cust-17, in {"id":17}, and in
// what Kafka's integer serializers write.
func holds(recordKey []byte, value string) bool {
	switch {
	case bytes.Contains(recordKey, []byte(value)):
		return true
	case len(recordKey) == 4:
		return value == strconv.FormatUint(uint64(binary.BigEndian.Uint32(recordKey)), 10)
	default:
		return len(recordKey) == 8 && value == strconv.FormatUint(binary.BigEndian.Uint64(recordKey), 10)
	}
}

func (l *likeness) nearlyAll() bool { return l.keys > 0 && 10*l.alike >= 9*l.keys }

// warnOfCoarseKey warns if four of five records are held as changed copies.
func (r *Report) warnOfCoarseKey() (warned bool) {
	const tooFew = 5
	held := r.Verdicts.Drift
	for _, reason := range r.Reasons {
		if reason.Code == ledger.ReasonCorrection || reason.Code == ledger.ReasonEqualFile {
			held -= reason.Records
		}
	}
	if warned = held > tooFew && 5*held >= 4*r.Records; warned {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%d of %d records of %s would be held as DRIFT: different records share a key, so it is probably too coarse; "+
			"choose an event ID, or add a field such as a version", held, r.Records, r.Topic))
	}
	return warned
}

// warnOfUnkeyed warns if nine of ten records pass without an ID, as under a mistyped key.
func (r *Report) warnOfUnkeyed() {
	for _, reason := range r.Reasons {
		if reason.Code == ledger.Unkeyed && 10*reason.Records >= 9*r.Records {
			r.Warnings = append(r.Warnings, fmt.Sprintf("%d of %d records of %s lack the ID and would pass unfiltered; check the key", reason.Records, r.Records, r.Topic))
		}
	}
}

// warnOfBacklog warns of records that are held only because a backlog is filtered at once.
func (r *Report) warnOfBacklog(held int64) {
	if held > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%d records of %s came after their window, but a backlog is filtered at once, so they would go to review; "+
			"set window_clock: record to measure the window by the records' timestamps", held, r.Topic))
	}
}

// schemaKeys counts the message keys that are a record key with a schema ID in it.
type schemaKeys int

func (n *schemaKeys) add(key string, recordKey []byte) {
	const long = 8 // Kafka's LongSerializer also starts with zeros
	ref, body, named := topics.SchemaOf(&kgo.Record{Value: recordKey})
	if named && len(body) > 0 && len(recordKey) != long && ref.ID > 0 && ref.ID < 1<<24 && strings.HasPrefix(key, msgkey.RecordKey+":") {
		*n++
	}
}

func (n *schemaKeys) warn(r *Report) {
	if 2*int64(*n) > r.Records {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the record keys of %s start with a schema ID, so a resend under a new key schema would be NEW; "+
			"take the key from a field of the value, or from a header", r.Topic))
	}
}
