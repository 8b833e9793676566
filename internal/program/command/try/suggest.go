package try

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/program/command/setup"
)

const maxSuggestions = 5

// Suggestion is a field that looks like an ID, with its counts in the sample.
type Suggestion struct {
	Key      string `json:"key"` // the argument of --key
	Present  int    `json:"present"`
	Distinct int    `json:"distinct"`
	Changed  int    `json:"changed"` // records that repeat a value with other bytes
}

var (
	idName = regexp.MustCompile(`(^|[^A-Za-z])(?i:id|key|no|nr|ref|lsn)$|[a-z0-9](Id|ID|Key|No|Nr|Ref)$|(?i:uuid|guid|number|reference|identifier)$`)
	// messageIDName matches the names that leave no doubt.
	messageIDName = regexp.MustCompile(`(?i)[/:](x-)?((message|msg|event)[-_]?id|idempotency[-_]?key)$`)
	// otherName matches times, amounts and tracing IDs. They often differ in every record.
	otherName = regexp.MustCompile(`(^|[^A-Za-z])(?i:ts|at|ms|us|ns)$|[a-z0-9](At|Ts|Ms)$|(?i:time|timestamp|date|amount|price|total|traceparent|trace.?id|span.?id)$`)
	// otherValue matches times, fractions and sentences.
	otherValue = regexp.MustCompile(`^\d{4}-\d\d-\d\d([T ]\d\d:\d\d[\d:.+Z-]*)?$|^-?\d+\.\d+$| .* .* `)
)

func unlikeID(value string) bool {
	return len(value) > 512 || strings.ContainsAny(value, "-. ") && otherValue.MatchString(value)
}

// suggestions returns the fields that most records have and that tell their payloads apart,
// best first.
func (s *sample) suggestions() []Suggestion {
	var found []Suggestion
	for key, f := range s.fields {
		if s.looksLikeID(key, f) {
			found = append(found, Suggestion{Key: key, Present: f.present, Distinct: len(f.payloads), Changed: f.changed})
		}
	}
	slices.SortFunc(found, func(a, b Suggestion) int {
		return cmp.Or(rank(a.Key)-rank(b.Key), b.Distinct-a.Distinct, len(a.Key)-len(b.Key), strings.Compare(a.Key, b.Key))
	})
	return found[:min(len(found), maxSuggestions)]
}

func (s *sample) looksLikeID(key string, f *field) bool {
	if 2*f.unlike >= f.present || otherName.MatchString(key) {
		return false
	}
	if key == setup.KeyRecord && s.namesScopes {
		return false
	}
	distinct := len(f.payloads)
	if messageIDName.MatchString(key) { // even if only one of the topic's producers sets it
		return 4*distinct >= distinct+f.changed
	}

	// An ID has fewer values than there are payloads if resends carry a new time.
	share := 0.8
	if named(key) {
		share = 0.25
	}
	onePayloadEach := len(s.payloads) == len(s.scopes)
	varies := f.varies || onePayloadEach && named(key)
	return varies && 2*f.present > s.records && float64(distinct) >= share*float64(len(s.payloads))
}

func named(key string) bool {
	return key == setup.KeyCloudEvents || key != setup.KeyRecord && idName.MatchString(key)
}

// rank puts a standard's ID before a field that is named like one, and that before the rest.
func rank(key string) int {
	switch {
	case key == setup.KeyCloudEvents:
		return 0
	case named(key):
		return 1
	default:
		return 2
	}
}
