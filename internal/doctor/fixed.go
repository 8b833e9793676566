package doctor

import (
	"context"
	"maps"
	"slices"
	"strings"

	"dedupledger/internal/avro"
	"dedupledger/internal/rules"
	"dedupledger/ledger"
	"dedupledger/topics/msgkey"
)

// JudgeChangelog warns if a compacted topic's flow takes its key or an alias from the
// record key, and holds changed payloads. policy is the topic's cleanup.policy.
func JudgeChangelog(topic, policy string, flow *rules.Flow) (fs Findings) {
	if flow == nil || !strings.Contains(policy, "compact") || flow.Decide(msgkey.RecordKey+":").OnDrift == ledger.DriftPass {
		return nil
	}
	if slices.Contains(slices.Concat(flow.Extractors, flow.Aliases), msgkey.RecordKey) {
		fs.add(Warn, areaRules, "take the key from an event ID, or from the entity's ID and its version; or let updates through with on_drift: pass",
			"%s is compacted and keyed by the record key. On a changelog topic that names an entity, not an event, so its updates would be held as duplicates", topic)
	}
	return fs
}

// judgeChangelogs checks the topics with a fixed scope.
func (p *checker) judgeChangelogs(set *rules.Set) (fs Findings) {
	for _, topic := range slices.Sorted(maps.Keys(p.report.Settings)) {
		if scope, fixed := p.router.FixedScope(topic); fixed {
			flow, _ := set.Flow(scope.String())
			fs = append(fs, JudgeChangelog(topic, p.report.Settings[topic]["cleanup.policy"], flow)...)
		}
	}
	return fs
}

func (p *checker) checkRegistry(ctx context.Context) {
	const area = "registry"
	r := &p.Config.SchemaRegistry
	if r.URL.Empty() {
		return
	}
	ctx, cancel := withTimeout(ctx)
	defer cancel()
	if err := (*avro.Registry)(r).Check(ctx); err != nil {
		p.failed(area, "", err)
		return
	}
	p.found.add(OK, area, "", "the Schema Registry at %s answers", r.URL.Reveal())
}
