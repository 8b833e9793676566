// Package idcheck decides from a sample of a topic whether an ID would lose or double messages. It
// compares the fields of records: the leaves of the value, the headers by exact name, and the record key.
package idcheck

import (
	"crypto/sha256"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/keys/changed"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// The names of fields are those of an ID's parts. A value's leaf is named by its JSON pointer.
const (
	header     = rules.IDHeader
	recordKey  = rules.IDRecordKey
	wholeValue = rules.IDContent // of a value that has no leaves
)

// maxDocument is the size beyond which a value is compared as a whole.
const maxDocument = 1 << 20

// Record is a raw record with what the filter makes of it in an empty ledger. It is no tombstone.
type Record struct {
	*kgo.Record
	Document   []byte // the value, with Avro as JSON
	Scope      string
	MessageKey string // "" if it has none
	Verdict    ledger.Verdict
	Reason     string
	Ignored    []string // its flow's hash_ignore
}

// Sample collects records in the order in which they were judged. Its zero value is empty.
type Sample struct {
	records []record
	fates   []fate
	columns map[string]*column
}

type record struct {
	address, scope string
	fields         map[string]string
	isJSON         bool
	ignored        []string
	reason         string
}

// fate is what becomes of a record under one ID.
type fate struct {
	outcome   outcome
	key       string
	sameValue bool // the filter's hash finds it equal to its first copy
}

type outcome int

const (
	delivered outcome = iota
	held
	deadLetter
	unfiltered // on_missing_key: pass
)

// Add keeps nothing of r's memory.
func (s *Sample) Add(r *Record) {
	address := topics.RecordAddress{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset}
	this := record{address: address.String(), scope: r.Scope, ignored: r.Ignored, reason: r.Reason}
	this.readValue(r.Document)
	for _, h := range r.Headers {
		this.fields[header+h.Key] = string(h.Value)
	}
	if len(r.Key) > 0 {
		this.fields[recordKey] = string(r.Key)
	}

	s.records = append(s.records, this)
	s.fates = append(s.fates, fate{outcome: outcomeOf(r), key: r.MessageKey, sameValue: r.Verdict == ledger.Seen})
	s.columns = nil
}

func outcomeOf(r *Record) outcome {
	switch {
	case r.Verdict == ledger.Invalid:
		return deadLetter
	case r.Reason == ledger.Unkeyed:
		return unfiltered
	case r.Verdict == ledger.New, ledger.IsCorrection(r.Verdict, r.Reason):
		return delivered
	default:
		return held
	}
}

func (r *record) readValue(document []byte) {
	r.fields = map[string]string{}
	var leaves changed.Values
	if len(document) <= maxDocument {
		leaves = changed.ValuesOf(document)
		r.isJSON = changed.ParseJSON(document) != nil
	}
	for path, values := range leaves {
		r.fields[path] = strings.Join(values, itemSeparator)
	}
	if len(leaves) == 0 {
		sum := sha256.Sum256(document)
		r.fields[wholeValue] = string(sum[:])
	}
}

// itemSeparator joins the values that the items of an array have in one field.
const itemSeparator = "\x00"

func inValue(field string) bool { return field == wholeValue || strings.HasPrefix(field, "/") }

// part returns the value of a part of an ID. An exact name of a header wins over one in another case.
func (r *record) part(name string) string {
	if value, has := r.fields[name]; has {
		return value
	}
	for field, value := range r.fields {
		if isPart(field, name) {
			return value
		}
	}
	return ""
}

func isPart(field, part string) bool {
	return field == part || strings.HasPrefix(part, header) && strings.EqualFold(field, part)
}

// differences returns the sorted fields that differ, or that only one of the records has.
func (r *record) differences(other *record) (fields []string) {
	for field, value := range r.fields {
		if theirs, has := other.fields[field]; !has || theirs != value {
			fields = append(fields, field)
		}
	}
	for field := range other.fields {
		if _, has := r.fields[field]; !has {
			fields = append(fields, field)
		}
	}
	slices.Sort(fields)
	return fields
}

func (r *record) names() []string { return slices.Sorted(maps.Keys(r.fields)) }

// digest stands for the values of some fields in the record's scope.
func (r *record) digest(fields []string) string {
	sum := sha256.New()
	sum.Write([]byte(r.scope))
	for _, field := range fields {
		value := sha256.Sum256([]byte(r.fields[field]))
		sum.Write([]byte(field))
		sum.Write(value[:])
	}
	return string(sum.Sum(nil))
}
