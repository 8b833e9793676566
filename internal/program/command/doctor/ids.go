package doctor

import (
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
