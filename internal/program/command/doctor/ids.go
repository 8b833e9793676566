package doctor

import (
	"fmt"
	"slices"
	"strings"

	"dedupledger/internal/config/rollout"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const areaIDs = "ids"

// describeTopics says for each raw topic where its ID is, whose IDs are compared, and where it goes.
func (p *checker) describeTopics(set *rules.Set) {
	for _, line := range p.Config.TopicLines(set, p.rawTopics()...) {
		p.found.add(OK, areaIDs, "", "%s", line)
	}
}

// rawTopics returns those that exist.
func (p *checker) rawTopics() (raw []string) {
	for _, t := range p.report.Present {
		if p.router.IsRaw(t.Name) {
			raw = append(raw, t.Name)
		}
	}
	return raw
}

// chooseIDBeforeEnsure replaces a repair that would start a new topic without an ID, if other topics have one.
func (p *checker) chooseIDBeforeEnsure() {
	set, err := p.Config.Rules()
	if err != nil || len(p.Config.Topics.IDs) == 0 {
		return
	}
	awaitsID := func(raw string) bool {
		route, err := p.router.Route(raw)
		if _, listed := set.ID(raw); err != nil || listed || route.Fixed() {
			return false
		}
		return slices.ContainsFunc(p.report.Created, func(missing topics.NewTopic) bool { return missing.Name == route.Clean })
	}

	for n := range p.found {
		f := &p.found[n]
		arguments, ensures := strings.CutPrefix(f.Repair, "dedup topics ensure ")
		named := strings.Fields(arguments)
		if i := slices.IndexFunc(named, awaitsID); ensures && i >= 0 {
			f.Repair = fmt.Sprintf("dedup try %[1]s, then dedup init %[1]s --id X; or for EDI files, dedup init %[1]s", named[i])
		}
	}
}

// judgeMovedOutputs warns of each filtered topic to which the configuration gives another clean topic.
func judgeMovedOutputs(router *topics.Router, partitions []Partition) (fs Findings) {
	var positions []ledger.PartitionState
	for i := range partitions {
		if p := &partitions[i]; p.Row != nil {
			positions = append(positions, ledger.PartitionState{PositionRow: *p.Row, Topic: p.Topic})
		}
	}

	for _, moved := range rollout.MovedOutputs(router, positions) {
		fs.add(Warn, areaTopics, "", "%s", moved)
	}
	return fs
}

// judgeIgnoredInvalid takes rules that follow the ledger.
func judgeIgnoredInvalid(set *rules.Set) (fs Findings) {
	const repair = "dedup config activate, after which files without a number are dead letters in those flows; or remove the setting"
	for _, rule := range set.IgnoredInvalid() {
		fs.add(Warn, areaRules, repair, "on_missing_key: invalid for %s (%s) is not obeyed yet: the preset still delivers a record without a key as a file",
			rule.Match.Value, rule.OnMissingKey.At)
	}
	return fs
}
