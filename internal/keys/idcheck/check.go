package idcheck

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

const (
	debezium = rules.IDDebezium
	noTenant = string(topics.TenantNone)
)

// Topic says under which entry the sample was judged.
type Topic struct {
	ID        string // as the entry spells it
	Tenant    string // likewise; "" if the records name their scopes
	Compacted bool
}

// Result is the answer of Check.
type Result struct {
	Records     int      `json:"records"`
	DeadLetters int      `json:"deadLetters"`
	Refusal     *Refusal `json:"refusal,omitempty"`

	// Tenant is a field whose name says that it has the tenant. MayBeTenant is a header or the record
	// key that has such values. Both are empty if the entry has its tenant already.
	Tenant      string `json:"tenant,omitempty"`
	MayBeTenant string `json:"mayBeTenant,omitempty"`
}

// Notes returns what the user should know of an ID that passes. Each starts in lower case.
func (r *Result) Notes() (notes []string) {
	if r.DeadLetters > 0 {
		notes = append(notes, fmt.Sprintf("%d of the latest %d records would be dead letters.", r.DeadLetters, r.Records))
	}
	if field := cmp.Or(r.Tenant, r.MayBeTenant); field != "" {
		notes = append(notes, fmt.Sprintf("all records belong to the tenant default. If %s names their tenant, give --tenant %[1]s "+
			"before the topic is filtered, so that reports, replays and erasures know it.", field))
	}
	return notes
}

// Cause names the rule that refuses an ID.
type Cause string

// The causes, in the order in which they are checked.
const (
	Tracing       Cause = "tracing"
	PartOfEvent   Cause = "cloudevent_without_source"
	DeadLetters   Cause = "dead_letters"
	Unfiltered    Cause = "unfiltered"
	NoPosition    Cause = "no_position"
	OtherEnvelope Cause = "other_header_or_key"
	OtherValue    Cause = "other_value"
	MostlyHeld    Cause = "mostly_held"
	ChangeBack    Cause = "change_back"
	RetriesPass   Cause = "retries_pass"
	Changelog     Cause = "changelog"
)

// Refusal says why an ID would lose or double messages. Its texts are safe for a terminal.
type Refusal struct {
	Cause     Cause    `json:"cause"`
	Why       string   `json:"why"`
	Addresses []string `json:"addresses,omitempty"`
	Fields    []string `json:"fields,omitempty"` // in which those records differ
	Remedy    Remedy   `json:"remedy,omitzero"`

	shared []string // the message IDs that they have in common
}

// String is two or three sentences that start in lower case.
func (r *Refusal) String() string {
	text := r.Why + "."
	switch {
	case len(r.Addresses) == 2:
		text += fmt.Sprintf(" For example, %s and %s differ in %s.", r.Addresses[0], r.Addresses[1], listOf(r.Fields))
	case len(r.Addresses) == 1:
		text += " One is " + r.Addresses[0] + "."
	}
	return strings.TrimSpace(text + " " + r.Remedy.String())
}

// Check looks for the first reason to refuse the topic's ID. It accepts an empty sample, unless the
// ID is wrong on any topic.
func (s *Sample) Check(t Topic) Result {
	s.classify()
	given := &trial{Sample: s, topic: t, parts: partsOf(t.ID), fates: s.fates}
	result := Result{Records: len(s.records), DeadLetters: given.count(deadLetter), Refusal: given.refusal()}
	if result.Refusal != nil {
		result.Refusal.Remedy = given.remedy(result.Refusal)
	}
	if t.Tenant == noTenant {
		result.Tenant = given.namedTenant()
		result.MayBeTenant = given.possibleTenant()
	}
	return result
}

func partsOf(id string) []string {
	return strings.Split(strings.Replace(id, rules.IDDedupKey+" or ", rules.IDDedupKey+",", 1), ",")
}

// trial is the sample under one ID: the given one, or a remedy.
type trial struct {
	*Sample
	topic Topic
	parts []string
	fates []fate
}

func (t *trial) refusal() *Refusal {
	checks := []func() *Refusal{t.tracing, t.partOfEvent, t.lacking, t.heldEvents, t.changesBack, t.passedRetries, t.changelog}
	if t.has(debezium) { // a position in a log identifies a change, whatever else differs
		checks = []func() *Refusal{t.lacking, t.noPosition}
	}
	if t.has(rules.IDContent) && t.hasChangeEvents() {
		checks = slices.Insert(checks, 0, t.noPosition)
	}
	for _, check := range checks {
		if r := check(); r != nil {
			return r
		}
	}
	return nil
}

func (t *trial) has(part string) bool { return slices.Contains(t.parts, part) }

// reads reports whether a field is a part of the ID.
func (t *trial) reads(field string) bool {
	return slices.ContainsFunc(t.parts, func(part string) bool {
		switch part {
		case rules.IDDedupKey:
			return isPart(field, header+topics.HeaderKey)
		case rules.IDCloudEvents:
			return isPart(field, "header:ce_id") || field == "/id" && t.columns["/specversion"] != nil
		default:
			return field != wholeValue && isPart(field, part)
		}
	})
}

func (t *trial) count(o outcome) (n int) {
	for _, f := range t.fates {
		if f.outcome == o {
			n++
		}
	}
	return n
}

// isMany is more than one, and over 1% of the delivered records.
func (t *trial) isMany(n int) bool { return n > 1 && 100*n > t.count(delivered) }

// mostHave reports whether over half of the records have a field.
func (s *Sample) mostHave(field string) bool {
	c := s.columns[field]
	return c != nil && 2*len(c.values) > len(s.records)
}

// evidence counts the records that speak against an ID, and keeps the first as an example.
type evidence struct {
	count   int
	example Refusal
}

func (e *evidence) add(first, second *record, fields []string) {
	if e.count == 0 {
		e.example = Refusal{Addresses: []string{first.address, second.address}, Fields: fields}
	}
	e.count++
}

// refusal puts the count before what.
func (e *evidence) refusal(cause Cause, of int, what string) *Refusal {
	r := e.example
	r.Cause = cause
	r.Why = fmt.Sprintf("%d of %d sampled records %s", e.count, of, what)
	return &r
}
