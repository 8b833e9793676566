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

// Changelog is a source topic whose key rule may name an entity instead of an event.
type Changelog struct {
	Topic, Policy string // Policy is cleanup.policy
	Flow          *rules.Flow
	// Sampled says that records were read, and RepeatsRecordKey that their keys were in their record keys.
	Sampled, RepeatsRecordKey bool
}

// Judge warns if the topic is compacted and its updates would be held.
func (c *Changelog) Judge() (fs Findings) {
	if c.Flow == nil || !strings.Contains(c.Policy, "compact") {
		return nil
	}
	const (
		eventID = "take the key from an event ID, or from the entity's ID and its version"
		orPass  = eventID + "; or let updates through with on_drift: pass"
		held    = ": that names an entity, not an event, so its updates would be held as duplicates"
	)
	all := slices.Concat(c.Flow.Extractors, c.Flow.Aliases)
	holding := slices.DeleteFunc(slices.Clone(all), func(x string) bool {
		return x == msgkey.CE || c.Flow.Decide(x+":").OnDrift == ledger.DriftPass
	})
	switch {
	case slices.Contains(holding, msgkey.RecordKey):
		fs.add(Warn, areaRules, orPass, "%s is compacted and keyed by the record key"+held, c.Topic)
	case slices.Contains(all, msgkey.Content):
		fs.add(Warn, areaRules, eventID, "%s is compacted and keyed by content: a value that an entity had before, or that another has, would be held as a duplicate", c.Topic)
	case len(holding) == 0:
	case c.RepeatsRecordKey:
		fs.add(Warn, areaRules, orPass, "%s is compacted and its key repeats the record key"+held, c.Topic)
	case !c.Sampled:
		fs.add(Warn, areaRules, "check it with dedup try "+c.Topic, "%s is compacted: if its key names an entity, not an event, updates are held", c.Topic)
	}
	return fs
}

// judgeChangelogs checks the topics with a fixed scope.
func (p *checker) judgeChangelogs(set *rules.Set) (fs Findings) {
	for _, topic := range slices.Sorted(maps.Keys(p.report.Settings)) {
		if scope, fixed := p.router.FixedScope(topic); fixed {
			flow, _ := set.Flow(scope.String())
			c := Changelog{Topic: topic, Policy: p.report.Settings[topic]["cleanup.policy"], Flow: flow}
			fs = append(fs, c.Judge()...)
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
