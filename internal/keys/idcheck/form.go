package idcheck

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"dedupledger/internal/keys/rules"
)

// These checks need no repeat in the sample.

func (t *trial) tracing() *Refusal {
	n := slices.IndexFunc(t.parts, IsTracing)
	if n < 0 {
		return nil
	}
	return &Refusal{Cause: Tracing, Why: listOf(t.parts[n:n+1]) + " belongs to a trace: a retry can have a new one, and several messages can share one"}
}

// sourceOfEvent returns the source that the ID lacks, if it has the id of a CloudEvent.
func (t *trial) sourceOfEvent() string {
	for _, prefix := range []string{"/", "header:ce_"} {
		source := prefix + "source"
		isEvent := t.mostHave(prefix+"specversion") && t.mostHave(source)
		if isEvent && t.has(prefix+"id") && !t.has(source) && t.topic.Tenant != source {
			return source
		}
	}
	return ""
}

func (t *trial) partOfEvent() *Refusal {
	if t.sourceOfEvent() == "" {
		return nil
	}
	return &Refusal{Cause: PartOfEvent, Why: "the id of a CloudEvent is unique only within its source, so one source could hold back the events of another"}
}

func (t *trial) lacking() *Refusal {
	all := len(t.records)
	exampleOf := func(o outcome) *record {
		return &t.records[slices.IndexFunc(t.fates, func(f fate) bool { return f.outcome == o })]
	}
	if n := t.count(deadLetter); 2*n > all {
		example := exampleOf(deadLetter)
		why := fmt.Sprintf("%d of %d sampled records would be dead letters, such as for %s", n, all, example.reason)
		return &Refusal{Cause: DeadLetters, Why: why, Addresses: []string{example.address}}
	}
	// The user expects some, but nearly all are the sign of a typing error.
	if n := t.count(unfiltered); n > 0 && 10*n >= 9*all {
		why := fmt.Sprintf("%d of %d sampled records lack the ID, and would pass unfiltered", n, all)
		return &Refusal{Cause: Unfiltered, Why: why, Addresses: []string{exampleOf(unfiltered).address}}
	}
	return nil
}

// hasChangeEvents reports whether most records have an envelope like Debezium's.
func (s *Sample) hasChangeEvents() bool {
	return slices.ContainsFunc([]string{"", "/payload"}, func(root string) bool {
		return s.mostHave(root+"/op") && s.mostHave(root+"/source/table")
	})
}

// noPosition finds change events whose source does not say where in a log they are. It counts only
// delivered changes, because a restarted connector repeats any number of them.
func (t *trial) noPosition() *Refusal {
	var repeats evidence
	firsts := map[string]*record{}
	for i := range t.records {
		r := &t.records[i]
		isSnapshot := r.fields["/op"] == "r" || r.fields["/payload/op"] == "r"
		if t.fates[i].outcome != delivered || isSnapshot {
			continue
		}

		source := r.digest(slices.DeleteFunc(r.names(), func(field string) bool {
			return !strings.HasPrefix(strings.TrimPrefix(field, "/payload"), "/source/")
		}))
		if first, known := firsts[source]; known {
			repeats.add(first, r, first.differences(r))
		} else {
			firsts[source] = r
		}
	}
	if repeats.count <= len(firsts) {
		return nil
	}
	return repeats.refusal(NoPosition, len(t.records), "have the source of another change, so that names no place in a log, and a row that changes back would be held")
}

// changelog refuses an entity's ID on a compacted topic, whose sample has lost the earlier states.
func (t *trial) changelog() *Refusal {
	if !t.topic.Compacted {
		return nil
	}
	if t.has(rules.IDContent) {
		return &Refusal{Cause: Changelog, Why: "the topic is compacted, so it has the states of entities, and a state that an entity had before would be held"}
	}

	alike := 0
	for i := range t.records {
		r := &t.records[i]
		if !slices.ContainsFunc(t.parts, func(part string) bool { return !holds(r.fields[recordKey], r.part(part)) }) {
			alike++
		}
	}
	if alike == 0 || 10*alike < 9*len(t.records) {
		return nil
	}
	return &Refusal{Cause: Changelog, Why: "the topic is compacted and the ID repeats the record key, so it names an entity, whose updates would be held"}
}

// holds reports whether a record key has a value: 17 is in cust-17, in {"id":17}, and in what Kafka's
// integer serializers write.
func holds(key, value string) bool {
	switch {
	case value == "":
		return false
	case strings.Contains(key, value):
		return true
	case len(key) == 4:
		return value == strconv.FormatUint(uint64(binary.BigEndian.Uint32([]byte(key))), 10)
	default:
		return len(key) == 8 && value == strconv.FormatUint(binary.BigEndian.Uint64([]byte(key)), 10)
	}
}
