package invariants

import (
	"fmt"
	"maps"
	"slices"
)

// Told is what an API caller was told of one attempt. An attempt whose answer was
// lost is told of by the answer to its repetition.
type Told struct {
	Scope, Key string // ledger scope and canonical key
	Attempt    string // client/attempt
	Status     string // NEW or SEEN
}

// Emitted is a record in a clean topic and the attempt that its raw record named in
// dedup-attempt, or "".
type Emitted struct {
	Scope, Key string
	Place      Place
	Attempt    string
}

// OneFirst finds what breaks law 2 over both gates, within one window: each key that
// was asked about or sent is accepted once. A NEW that a caller was told and the
// clean record that took it over are one acceptance. Every attempt has one answer.
func OneFirst(told []Told, cleans []Emitted) (faults []error) {
	type place struct{ scope, key string }
	accepted := map[place]map[string]bool{}
	answers := map[string]string{}
	first := func(scope, key, by string) {
		at := place{scope, key}
		if accepted[at] == nil {
			accepted[at] = map[string]bool{}
		}
		if by != "" {
			accepted[at][by] = true
		}
	}
	news := map[string]bool{}
	for _, t := range told {
		id := t.Attempt + " for " + t.Scope + " " + t.Key
		if was, known := answers[id]; known && was != t.Status {
			faults = append(faults, fmt.Errorf("law 3: attempt %s was told %s and %s", id, was, t.Status))
		}
		answers[id] = t.Status
		first(t.Scope, t.Key, "")
		if t.Status == "NEW" {
			news[id] = true
			first(t.Scope, t.Key, t.Attempt)
		}
	}
	for _, c := range cleans {
		by := c.Place.String()
		if news[c.Attempt+" for "+c.Scope+" "+c.Key] {
			by = c.Attempt
		}
		first(c.Scope, c.Key, by)
	}
	for at, by := range accepted {
		switch len(by) {
		case 0:
			faults = append(faults, fmt.Errorf("law 3: %s %s was accepted by nobody", at.scope, at.key))
		case 1:
		default:
			faults = append(faults, fmt.Errorf("law 2: %s %s was accepted by %v", at.scope, at.key, slices.Sorted(maps.Keys(by))))
		}
	}
	return append(faults, takenOnce(cleans)...)
}

// takenOnce: two clean records of one attempt are two.
func takenOnce(cleans []Emitted) (faults []error) {
	taken := map[string]Place{}
	for _, c := range cleans {
		if c.Attempt == "" {
			continue
		}
		id := c.Attempt + " for " + c.Scope + " " + c.Key
		if other, twice := taken[id]; twice {
			faults = append(faults, fmt.Errorf("law 2: %s was taken over by %s and %s", id, other, c.Place))
		}
		taken[id] = c.Place
	}
	return faults
}
