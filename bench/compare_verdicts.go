package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

// verdict is what became of a raw record. It has no key or hash, which a new key version may change.
type verdict struct{ output, status, original string }

func (v verdict) String() string {
	if v.original != "" {
		return fmt.Sprintf("%s of %s in %s", v.status, v.original, v.output)
	}
	return v.status + " in " + v.output
}

// verdicts has the outputs of each raw record, by its address. There should be exactly one.
type verdicts map[string][]verdict

// readVerdicts reads the outputs, whose headers all builds share, unlike their tables.
func (in *instance) readVerdicts(ctx context.Context, w workload) error {
	in.verdicts = make(verdicts, w.records)
	for _, topic := range in.outputs() {
		if err := in.stage.readAll(ctx, topic, in.verdicts.add); err != nil {
			return err
		}
	}
	return nil
}

func (all verdicts) add(r *kgo.Record) {
	var v verdict
	var origin string
	v.output, _, _ = strings.Cut(r.Topic, ".")
	for _, h := range r.Headers {
		switch h.Key {
		case topics.HeaderOrigin:
			origin = string(h.Value)
		case topics.HeaderStatus:
			v.status = string(h.Value)
		case topics.HeaderFirstOrigin:
			v.original = string(h.Value)
		}
	}
	all[origin] = append(all[origin], v)
}

// sameAs compares two builds record by record.
func (all verdicts) sameAs(other verdicts) error {
	var differing []string
	for origin, v := range all {
		if !slices.Equal(v, other[origin]) {
			differing = append(differing, origin)
		}
	}
	for origin := range other {
		if all[origin] == nil {
			differing = append(differing, origin)
		}
	}
	if len(differing) == 0 {
		return nil
	}
	example := slices.Min(differing)
	return fmt.Errorf("the verdicts of %d records differ, such as %s: %v against %v", len(differing), example, all[example], other[example])
}

// match compares the verdicts with what was sent, because all builds could be wrong alike.
func (all verdicts) match(distinct, resends int) error {
	got := map[string]int{}
	for origin, v := range all {
		if len(v) > 1 {
			return fmt.Errorf("record %s has several outputs: %v", origin, v)
		}
		got[v[0].status+" in "+v[0].output]++
	}
	if got["NEW in clean"] != distinct || got["SEEN in duplicates"] != resends || len(all) != distinct+resends {
		return fmt.Errorf("%d messages and %d resends got these verdicts: %v", distinct, resends, got)
	}
	return nil
}
