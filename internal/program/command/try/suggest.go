package try

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/google/uuid"

	"dedupledger/internal/keys/changed"
	"dedupledger/internal/keys/idcheck"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

const maxSuggestions = 5

// Suggestion is a field that looks like an ID, with its counts in the sample.
type Suggestion struct {
	Key      string `json:"key"` // the argument of --id
	Present  int    `json:"present"`
	Distinct int    `json:"distinct"`
	Changed  int    `json:"changed"` // records that repeat a value with other bytes
}

func (f *field) suggestion() Suggestion {
	return Suggestion{Key: f.id, Present: f.present, Distinct: len(f.firsts), Changed: f.changed}
}

// rank is what a candidate's name says about it.
type rank int

const (
	unnamed      rank = iota // listed, but never advised
	doubtful                 // may be an attempt's ID, such as /deliveryId or a UUID under any name
	named                    // may be an entity's ID, such as /orderId
	own                      // /id
	unmistakable             // such as /eventId
	cloudEvent               // its source and ID, of which ce_id is only a part
)

var (
	attemptName = regexp.MustCompile(`(?i)(delivery|attempt|request|transmission)$`)

	// otherName matches times, amounts and signatures. They often differ in every record.
	otherName = regexp.MustCompile(`(^|[^A-Za-z])(?i:ts|at|ms|us|ns)$|[a-z0-9](At|Ts|Ms)$|(?i:time|timestamp|date|amount|price|total)$|(?i:signature|hmac)`)
	// otherValue matches times, fractions and sentences.
	otherValue = regexp.MustCompile(`^\d{4}-\d\d-\d\d([T ]\d\d:\d\d[\d:.+Z-]*)?$|^-?\d+\.\d+$| .* .* `)
)

func unlikeID(value string) bool {
	return len(value) > 512 || strings.ContainsAny(value, "-. ") && otherValue.MatchString(value)
}

func isUUID(value string) bool {
	return len(value) == len(uuid.UUID{})*2+4 && uuid.Validate(value) == nil
}

func (f *field) rank() rank {
	switch id := f.id; {
	case id == rules.IDCloudEvents:
		return cloudEvent
	case id == topics.HeaderKey, idcheck.IsMessageID(id):
		return unmistakable
	case id == "/id":
		return own
	case changed.KindOf(id) == changed.AttemptID, attemptName.MatchString(id), idcheck.NamesOtherMessage(id) && idcheck.IsNamedLikeID(id):
		return doubtful
	case idcheck.IsNamedLikeID(id):
		return named
	case f.uuids == f.present:
		return doubtful
	default:
		return unnamed
	}
}

// candidate is a field that may be the ID.
type candidate struct {
	*field
	rank rank
}

// candidates returns the fields that most records have and that vary, the likeliest first.
func (s *sample) candidates() []candidate {
	s.digest()
	var found []candidate
	for _, f := range s.fields {
		if c := (candidate{f, f.rank()}); s.mayBeID(c) {
			found = append(found, c)
		}
	}

	slices.SortFunc(found, func(a, b candidate) int {
		return cmp.Or(int(b.rank-a.rank), len(b.firsts)-len(a.firsts), len(a.id)-len(b.id), strings.Compare(a.id, b.id))
	})
	return found
}

func (s *sample) mayBeID(c candidate) bool {
	switch {
	case 2*c.unlike >= c.present, otherName.MatchString(c.id), idcheck.IsTracing(c.id), s.kinds[c.id] == changed.Counter:
		return false
	case c.id == topics.HeaderKey: // the rules read it already
		return false
	case c.id == rules.IDRecordKey && s.namesScopes:
		return false
	case c.rank >= unmistakable: // even if only one of the topic's producers sets it
		return true
	}

	onePayloadEach := len(s.payloads) == len(s.scopes)
	varies := c.varies || onePayloadEach && c.rank > unnamed
	return varies && 2*c.present > len(s.records)
}

// isWorthListing reports whether a candidate tells enough payloads apart. An ID has fewer values
// than there are payloads if resends carry a new time.
func (s *sample) isWorthListing(c candidate) bool {
	distinct := len(c.firsts)
	switch c.rank {
	case unmistakable, cloudEvent:
		return 4*distinct >= distinct+c.changed
	case unnamed:
		return 5*distinct >= 4*len(s.payloads)
	default:
		return 4*distinct >= len(s.payloads)
	}
}
