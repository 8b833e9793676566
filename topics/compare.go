package topics

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Mismatch is a topic setting that will cause a problem, with the command that
// fixes it.
type Mismatch struct {
	Topic, Text, Repair string
}

const forever = math.MaxInt64

// compare checks the topics against each other and against max_record_bytes.
func (r *Report) compare(p *Plan, states []*topicState) {
	raws := map[string]*topicState{}
	for _, t := range states {
		if t.role == roleRaw {
			raws[t.name] = t
		}
	}
	c := comparison{plan: p}
	c.listed(raws)
	for _, t := range states {
		c.cleanup(t)
		c.topic(t)
		c.election(t)
		c.retentionBytes(t)
		if t.role == roleRaw {
			continue
		}
		c.output(t)
		c.shared(t)
		for _, name := range t.raw {
			if t.role == roleClean {
				c.partitions(raws[name], t)
				c.backlog(raws[name], t)
			}
		}
		if t.role != roleClean {
			c.fewer(t, raws)
		}
		c.limits(t, raws)
	}
	r.Mismatches, r.Notes = c.found, append(r.Notes, c.notes...)
}

// comparison collects how the existing topics differ from a plan. found are faults, and notes are not.
type comparison struct {
	plan  *Plan
	found []Mismatch
	notes []Mismatch
}

// add records a mismatch. On a raw topic with a fixed scope it is a note, because that
// topic's settings are its owner's choice.
func (c *comparison) add(t *topicState, repair, format string, args ...any) {
	if t.isFixedRaw() {
		c.note(t, repair, format, args...)
		return
	}
	c.found = append(c.found, Mismatch{Topic: t.name, Text: fmt.Sprintf(format, args...), Repair: repair})
}

func (t *topicState) isFixedRaw() bool { return t.fixed && t.role == roleRaw }

// isOwnersTopic reports whether a raw topic may be older than the filter, with the retention that its owner chose.
func (t *topicState) isOwnersTopic() bool { return t.fixed || t.hasID }

// note records something that is worth knowing, but is no fault.
func (c *comparison) note(t *topicState, repair, format string, args ...any) {
	c.notes = append(c.notes, Mismatch{Topic: t.name, Text: fmt.Sprintf(format, args...), Repair: repair})
}

// listed notes the topics of topics.scopes and topics.ids that are not there.
func (c *comparison) listed(raws map[string]*topicState) {
	for _, name := range c.plan.Router.Listed() {
		if skipped := c.plan.Skip != nil && c.plan.Skip(name); raws[name] == nil && !skipped {
			c.note(&topicState{name: name}, "correct "+c.plan.Router.listedIn(name)+", or create the topic and run dedup topics ensure",
				"is in %s but does not exist, or ACLs hide it", c.plan.Router.listedIn(name))
		}
	}
}

// shared reports a clean topic that two raw topics get by accident, as orders and
// raw-ingest.orders do.
func (c *comparison) shared(t *topicState) {
	r := c.plan.Router
	ofSeveralRaws := t.role == roleClean && len(t.raw) > 1
	meantForOne := r.isDefaultClean(t.name) && strings.Contains(r.names.Clean, "$")
	if ofSeveralRaws && meantForOne {
		c.add(t, "rename one of them, or filter them in separate installations", "is the clean topic of %s: its consumers would get the records of each", strings.Join(t.raw, " and "))
	}
}

// cleanup reports compaction. With a fixed scope the record key is the producer's, so
// compaction may be intended.
func (c *comparison) cleanup(t *topicState) {
	v, ok := t.settings[cfgCleanup]
	switch {
	case !ok, v == "delete", t.isFixedRaw():
		return
	case t.fixed:
		c.note(t, c.set(t, cfgCleanup, "delete"),
			"%s=%s: after a restore of PostgreSQL, the keys of compacted records cannot be recovered, and their resends pass", cfgCleanup, v)
	default:
		c.add(t, c.set(t, cfgCleanup, "delete"),
			"%s=%s: compaction keeps one record per key, and the key is tenant:flow, so messages would be lost", cfgCleanup, v)
	}
}

// set returns the command that changes a topic setting.
func (c *comparison) set(t *topicState, key, value string) string {
	if slices.Contains(t.refused, key) {
		return fmt.Sprintf("ask the cluster's administrator for %s=%s, which its policy refuses", key, value)
	}
	return fmt.Sprintf("kafka-configs.sh --bootstrap-server %s --alter --entity-type topics --entity-name %s --add-config %s=%s",
		c.plan.Bootstrap, t.name, key, value)
}

// topic compares min.insync.replicas with the replication factor.
func (c *comparison) topic(t *topicState) {
	isr, ok := t.number(cfgMinISR)
	switch {
	case !ok:
	case isr > int64(t.replication):
		c.add(t, c.set(t, cfgMinISR, strconv.Itoa(max(1, t.replication-1))),
			"%s %d > replication %d: nothing can be written", cfgMinISR, isr, t.replication)
	case t.replication >= 3 && isr < 2:
		c.add(t, c.set(t, cfgMinISR, "2"),
			"%s %d < 2 at replication %d: a single broker can acknowledge a write, so its failure can lose messages", cfgMinISR, isr, t.replication)
	}
}

func (c *comparison) election(t *topicState) {
	if strings.EqualFold(t.settings[cfgUnclean], "true") {
		c.add(t, c.set(t, cfgUnclean, "false"), "%s=true: a replica that lacks acknowledged records can become leader, which loses them", cfgUnclean)
	}
}

// retentionBytes reports a size limit. One of at least a default log segment is only
// noted, because whether it suffices depends on the traffic.
func (c *comparison) retentionBytes(t *topicState) {
	const segment = 1 << 30
	v, ok := t.number(cfgKeepBytes)
	if !ok || v < 0 {
		return
	}
	m := Mismatch{
		Topic: t.name, Repair: c.set(t, cfgKeepBytes, "-1"),
		Text: fmt.Sprintf("%s %d: a larger partition loses its oldest records before %s, even unread ones", cfgKeepBytes, v, cfgRetention),
	}
	if v < segment && !t.isFixedRaw() {
		c.found = append(c.found, m)
	} else {
		c.notes = append(c.notes, m)
	}
}

// size checks an output against max_record_bytes.
func (c *comparison) size(t *topicState) {
	v, ok := t.number(cfgMaxBytes)
	if !ok || v >= c.plan.MaxRecordBytes+Overhead {
		return
	}
	repair, otherwise := c.set(t, cfgMaxBytes, strconv.FormatInt(c.plan.MaxRecordBytes+Overhead, 10)), ""
	if limit, ok := t.recordLimit(); ok {
		lower := fmt.Sprintf("set topics.max_record_bytes to %dKiB", limit>>10)
		if slices.Contains(t.refused, cfgMaxBytes) {
			repair = lower
		} else {
			otherwise = "; if the cluster allows no more, " + lower
		}
	}
	c.add(t, repair, "%s %d < max_record_bytes %d + %d: large messages would go to dead-letter%s", cfgMaxBytes, v, c.plan.MaxRecordBytes, Overhead, otherwise)
}

// output checks an output's size limit and timestamp settings.
func (c *comparison) output(t *topicState) {
	c.size(t)
	if v, ok := t.settings[cfgTimeType]; ok && v != "CreateTime" {
		c.add(t, c.set(t, cfgTimeType, "CreateTime"),
			"%s=%s: the broker would replace the messages' timestamps", cfgTimeType, v)
	}
	for _, key := range []string{cfgBeforeMax, cfgDifferenceMax} {
		if v, ok := t.number(key); ok && v < forever {
			c.add(t, c.set(t, key, strconv.FormatInt(forever, 10)),
				"%s %d: older messages in a backlog would go to dead-letter", key, v)
		}
	}
}

// partitions compares a clean topic with a raw one.
func (c *comparison) partitions(raw, clean *topicState) {
	if raw.partitions == clean.partitions {
		return
	}
	small, count := Grow(raw.name, raw.partitions, clean.name, clean.partitions)
	repair := GrowCommand([]string{c.plan.Bootstrap}, small, count)
	if raw.fixed && small == raw.name { // more partitions would move the keys of its other consumers
		repair = fmt.Sprintf("if the filter has not written to %s and nobody needs its records, delete it and run dedup topics ensure; leave %s as it is", clean.name, raw.name)
	}
	c.add(clean, repair,
		"%d partitions, %s has %d: some messages may be partitioned by key, so only order per key is certain. "+
			"Growing either topic moves some keys, so let consumers catch up first",
		clean.partitions, raw.name, raw.partitions)
}

// backlog notes a clean topic that forgets what its raw topic keeps for ever.
func (c *comparison) backlog(raw, clean *topicState) {
	source, _ := raw.retention()
	if v, ok := clean.retention(); ok && raw.isOwnersTopic() && source == forever && v < forever {
		c.note(clean, c.set(clean, cfgRetention, "-1"),
			"%s %d, but %s keeps its records for ever: outputs keep their timestamps, so older ones are deleted soon after they arrive", cfgRetention, v, raw.name)
	}
}

// fewer compares a shared output with the raw topic that has the most partitions. It is only a
// note, because no consumer of clean is affected.
func (c *comparison) fewer(out *topicState, raws map[string]*topicState) {
	var most *topicState
	for _, name := range out.raw {
		raw := raws[name]
		if raw == nil {
			continue
		}
		if most == nil || raw.partitions > most.partitions {
			most = raw
		}
	}
	if most == nil || most.partitions <= out.partitions {
		return
	}
	c.note(out, GrowCommand([]string{c.plan.Bootstrap}, out.name, most.partitions),
		"%d partitions, fewer than the %d of %s: its records are spread by key, so a recovery has more partitions to read",
		out.partitions, most.partitions, most.name)
}

// Grow returns the smaller of two topics and the partition count it needs. Kafka
// cannot remove partitions.
func Grow(a string, countA int32, b string, countB int32) (topic string, partitions int32) {
	if countA < countB {
		return a, countB
	}
	return b, countA
}

// GrowCommand returns the command that adds partitions. brokers are host:port
// pairs.
func GrowCommand(brokers []string, topic string, partitions int32) string {
	return fmt.Sprintf("kafka-topics.sh --bootstrap-server %s --alter --topic %s --partitions %d", strings.Join(brokers, ","), topic, partitions)
}

// limits compares an output's retention and timestamp limit with the largest among
// its raw topics.
func (c *comparison) limits(out *topicState, raws map[string]*topicState) {
	var longest, farthest *topicState
	var keep, ahead int64 = -1, -1
	for _, name := range out.raw {
		raw := raws[name]
		retention, ok := raw.retention()
		leftToBacklog := raw.isOwnersTopic() && retention == forever
		if ok && retention > keep && !leftToBacklog {
			keep, longest = retention, raw
		}
		// A raw topic with LogAppendTime has no future timestamps.
		if v, ok := raw.number(cfgAfterMax); ok && v > ahead && raw.settings[cfgTimeType] == "CreateTime" {
			ahead, farthest = v, raw
		}
	}
	if v, ok := out.retention(); ok && longest != nil && v < keep {
		c.add(out, c.set(out, cfgRetention, longest.settings[cfgRetention]),
			"%s %s < %s of %s: outputs would expire before their raw records, so a lost position could not be recovered",
			cfgRetention, out.settings[cfgRetention], longest.settings[cfgRetention], longest.name)
	}
	if v, ok := out.number(cfgAfterMax); ok && farthest != nil && v < ahead {
		c.add(out, c.set(out, cfgAfterMax, strconv.FormatInt(forever, 10)),
			"%s %d < %d of %s: messages with future timestamps would go to dead-letter", cfgAfterMax, v, ahead, farthest.name)
	}
}

// number parses a setting. It returns false if the setting is absent or not
// numeric.
func (t *topicState) number(key string) (int64, bool) {
	n, err := strconv.ParseInt(t.settings[key], 10, 64)
	return n, err == nil
}

// retention returns retention.ms, or forever if it is -1 or a topic with a fixed scope is only compacted.
func (t *topicState) retention() (int64, bool) {
	v, ok := t.number(cfgRetention)
	onlyCompacted := t.fixed && t.settings[cfgCleanup] == "compact"
	if v < 0 || onlyCompacted {
		v = forever
	}
	return v, ok
}
