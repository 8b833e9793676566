package idcheck

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"dedupledger/internal/keys/changed"
	"dedupledger/topics"
)

// class says what a difference in a field means.
type class int

const (
	content   class = iota // belongs to the message
	counter                // of attempts: a copy with another one is a retry
	timestamp              // may be that of an attempt, or of an event
	fresh                  // new in each record: may be the ID of an attempt, or of an event
	transport              // tracing, and what a filter or the split stage has added
)

// column has one field's values in the whole sample.
type column struct {
	values   []string
	distinct map[[2]string]bool // by scope and value
	class    class
}

func (c *column) neverRepeats() bool { return len(c.distinct) == len(c.values) }

func (s *Sample) classify() {
	s.columns = map[string]*column{}
	for i := range s.records {
		r := &s.records[i]
		for field, value := range r.fields {
			c := s.columns[field]
			if c == nil {
				c = &column{distinct: map[[2]string]bool{}}
				s.columns[field] = c
			}
			c.values = append(c.values, value)
			c.distinct[[2]string{r.scope, value}] = true
		}
	}
	for field, c := range s.columns {
		c.class = c.classOf(field)
	}
}

var (
	counterHeader = regexp.MustCompile(`(?i)^header:.*(attempt|retry|redeliver)`)
	// token has no colon and no @, so that times, URLs and mail addresses are none.
	token = regexp.MustCompile(`^[\w+/=.-]{16,}$`)
	// traceContext is the value of W3C's traceparent, under whichever name.
	traceContext = regexp.MustCompile(`^00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}$`)
)

func (c *column) classOf(field string) class {
	name, isHeader := strings.CutPrefix(field, header)
	kind := changed.KindOf(name, strings.Split(strings.Join(c.values, itemSeparator), itemSeparator)...)
	switch {
	case field == wholeValue, IsMessageID(field):
		return content
	case IsTracing(field), c.all(traceContext), isHeader && AddedByUs(name):
		return transport
	case kind == changed.Counter, counterHeader.MatchString(field):
		return counter
	case kind == changed.Time:
		return timestamp
	case c.neverRepeats() && (isHeader || kind == changed.AttemptID || c.all(token)):
		return fresh
	default:
		return content
	}
}

func (c *column) all(form *regexp.Regexp) bool {
	return !slices.ContainsFunc(c.values, func(value string) bool { return !form.MatchString(value) })
}

var (
	// messageIDName matches the names that leave no doubt. Deeper in a value, they often name another message.
	messageIDName = regexp.MustCompile(`(?i)^(/((meta|metadata|headers?|envelope)/)?|header:(x-(\w+-)?)?)((message|msg|event)[-_]?id|idempotency[-_]?key)$`)
	// otherMessageName matches the IDs that lead to another message.
	otherMessageName = regexp.MustCompile(`(?i)correlation|causation|conversation|parent|original|reply|last`)
	// tracingName matches those of W3C, B3, Datadog, Jaeger, X-Ray and Sentry, also where a value holds them.
	tracingName = regexp.MustCompile(`(?i)(traceparent|tracestate|trace.?id|span.?id)$` +
		`|[:/](baggage|b3|x-b3-.*|x-datadog-.*|uberctx-.*|jaeger-.*|awstraceheader|sentry-trace)$`)
	idName = regexp.MustCompile(`(^|[^A-Za-z])(?i:id|key|no|nr|ref|lsn|seq)$|[a-z0-9](Id|ID|Key|No|Nr|Ref)$|(?i:uuid|guid|number|reference|identifier|sequence)$`)
)

// IsMessageID reports whether a specification or an unmistakable name makes a field the ID of a message.
func IsMessageID(field string) bool {
	const debeziumOutbox, standardWebhooks, cloudEvent, mongoChangeStream = "header:id", "header:webhook-id", "header:ce_id", "/_id/_data"
	standard := []string{header + topics.HeaderKey, debeziumOutbox, standardWebhooks, cloudEvent, mongoChangeStream}
	return slices.Contains(standard, strings.ToLower(field)) || messageIDName.MatchString(field) && !NamesOtherMessage(field)
}

// NamesOtherMessage reports whether a field, if it is an ID, leads to another message.
func NamesOtherMessage(field string) bool { return otherMessageName.MatchString(field) }

// IsNamedLikeID reports whether a field's name is that of any ID, also an entity's.
func IsNamedLikeID(field string) bool { return field != recordKey && idName.MatchString(field) }

// IsTracing reports whether a field's name is that of a trace's context.
func IsTracing(field string) bool { return tracingName.MatchString(field) }

// AddedByUs reports whether the filter or the split stage writes a header. Their addresses differ in every copy.
func AddedByUs(name string) bool { return topics.Ours(name) || strings.HasPrefix(name, "split-") }

// Typable reports whether a name can be shown in a terminal and be part of an ID.
func Typable(name string) bool {
	const longest = 100
	return name != "" && len(name) <= longest && utf8.ValidString(name) && name == strings.TrimSpace(name) &&
		!strings.ContainsFunc(name, func(r rune) bool { return r == ',' || !strconv.IsPrint(r) })
}

// listOf names the first fields, quoted unless they are safe for a terminal.
func listOf(fields []string) string {
	const most = 5
	var names []string
	for _, field := range fields[:min(len(fields), most)] {
		switch {
		case field == wholeValue:
			names = append(names, "the value")
		case field == recordKey:
			names = append(names, "the record key")
		case Typable(field):
			names = append(names, field)
		default:
			names = append(names, strconv.Quote(field[:min(len(field), 100)]))
		}
	}
	if len(fields) > most {
		names = append(names, strconv.Itoa(len(fields)-most)+" more")
	}
	return strings.Join(names, ", ")
}
