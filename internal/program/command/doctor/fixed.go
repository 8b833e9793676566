package doctor

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/avro"
	"dedupledger/internal/keys/rules"
)

// Changelog is a source topic whose key rule may name an entity instead of an event.
type Changelog struct {
	Topic    string
	Settings map[string]string // of the topic
	Flow     *rules.Flow
}

// Judge warns if the flow can lose a change of an entity. on_drift: pass is no remedy,
// because it remembers every payload: of shut, open, shut it holds the last.
func (c *Changelog) Judge() (fs Findings) {
	if c.Flow == nil {
		return nil
	}
	const (
		eventID = "take the key from an event ID, from the entity's ID and its version, or with the extractor debezium"
		held    = ": that names an entity, not an event, so updates can be held as duplicates, whatever on_drift says"
	)
	all := slices.Concat(c.Flow.Extractors, c.Flow.Aliases)
	switch {
	case !strings.Contains(c.Settings["cleanup.policy"], "compact"):
	case slices.Contains(all, msgkey.RecordKey):
		fs.add(Warn, areaRules, eventID, "%s is compacted and keyed by the record key"+held, c.Topic)
	case slices.Contains(all, msgkey.Content):
		fs.add(Warn, areaRules, eventID, "%s is compacted and keyed by content: a value that an entity had before, or that another has, would be held as a duplicate", c.Topic)
	case c.Flow.ReadsChanges():
		if lag, _ := strconv.ParseInt(c.Settings["min.compaction.lag.ms"], 10, 64); lag < setting.Day.Milliseconds() {
			fs.add(Warn, areaRules, "set min.compaction.lag.ms above the filter's longest outage, and to at least a day",
				"%s is compacted within a day: if that removes a delete event before the filter reads it, its tombstone cannot be told from a repeated one", c.Topic)
		}
	case slices.Equal(c.Flow.Extractors, []string{msgkey.CE}):
	default:
		fs.add(Warn, areaRules, "check it with dedup try "+c.Topic+" --id ID", "%s is compacted: if its key names an entity, not an event, updates are held", c.Topic)
	}
	return fs
}

// judgeChangelogs reports the rules and settings that have no effect, and checks the topics with a
// fixed scope.
func (p *checker) judgeChangelogs(set *rules.Set) (fs Findings) {
	for _, w := range set.Unreachable() {
		fs.add(Warn, areaRules, "", "%s", w.Error())
	}
	for _, topic := range slices.Sorted(maps.Keys(p.report.Settings)) {
		if scope, fixed := p.router.FixedScope(topic); fixed {
			listed, _ := set.TopicFor(p.router, topic) // it is filtered
			flow, _ := set.FlowOn(listed, scope.String())
			if flow != nil && flow.Listed && !flow.ReadsChanges() { // the check of its entry reads its records
				continue
			}
			c := Changelog{Topic: topic, Settings: p.report.Settings[topic], Flow: flow}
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
