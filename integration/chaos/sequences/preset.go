package main

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"dedupledger/integration/invariants"
	"dedupledger/internal/dev/rig"
)

// preset is the operation that gives a whole sequence the rules of a new hub, with the split stage.
const preset = "preset"

// presetRuleSets replace ruleSets. A document is its own key, so with_date changes none.
var presetRuleSets = [2]string{
	`[{match: "*:strict", extractors: [x12]}]`,
	`[{match: "*:strict", extractors: [edifact]}, {match: "*:dated", with_date: true}]`,
}

func (s step) isPreset() bool { return s.operation.name == preset }

// withPreset takes one of each two seeds. It goes by their bits, because odd and even decide the
// clock and the hazards.
func withPreset(seed uint64, q sequence) sequence {
	if bits.OnesCount64(seed)%2 == 1 {
		return q
	}
	o, _ := operationNamed(preset)
	return slices.Concat(sequence{{operation: o}}, q)
}

// addPreset makes channels of all flows but dated, whose documents stay in its own scope.
func (r *run) addPreset(c *rig.Config) {
	c.Flows = r.withWindows(presetRuleSets[r.model.rules])
	c.Settings["preset"] = "hub"
	c.Settings["channels"] = "[" + strings.Join([]string{keyed, strict, invoice, batch}, ", ") + "]"
}

// lastCopy returns the value with which a record is resent at the end. Under the preset it has a new
// envelope, so that only the document's key and hash can hold it. After a release, that would be a
// change back, which the model does not know.
func (m *model) lastCopy(old *record) []byte {
	released := m.last(func(x *record) bool { return x.message == old.message && len(x.releases) > 0 })
	hasEnvelope := slices.Contains([]string{keyed, strict, dated, batch}, old.message.flow)
	if !m.preset || !hasEnvelope || released != nil {
		return old.value
	}
	m.counts["resends in a new envelope"]++
	return invariants.Renumbered(old.message.payload(old.revision), fmt.Sprint("again", len(m.records)))
}
