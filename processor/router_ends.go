package processor

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// outputPartitions returns the partitions that may receive a raw partition's
// outputs: the same number if the counts match, otherwise all, even if it keeps its
// partition in clean.
func (rt *router) outputPartitions(p *part) []topicPartition {
	var ps []topicPartition
	for _, topic := range rt.layout.Outputs(rt.routes[p.topic]) {
		n := rt.layout.Count(topic)
		if n == rt.layout.Count(p.topic) {
			ps = append(ps, topicPartition{topic, p.partition})
			continue
		}
		for i := range n {
			ps = append(ps, topicPartition{topic, i})
		}
	}
	return ps
}

// outputBounds holds the last stable offsets of the outputs. Future outputs are at
// or after them.
type outputBounds struct {
	rt   *router
	ends kadm.ListedOffsets
}

func (rt *router) outputEnds(ctx context.Context, parts []*part) (outputBounds, error) {
	var all []topicPartition
	for _, p := range parts {
		all = append(all, rt.outputPartitions(p)...)
	}
	ends, err := rt.kafka.adm.ListCommittedOffsets(ctx, topicsOf(all)...)
	if err != nil && !resume.IsPartial(err) {
		return outputBounds{}, fmt.Errorf("listing output end offsets: %w", err)
	}
	return outputBounds{rt, ends}, nil
}

// of returns the output end offsets for one raw partition. It omits unknown ones,
// which recovery then reads from the log start.
func (o outputBounds) of(p *part) ledger.Outputs {
	outs := ledger.Outputs{}
	for _, w := range o.rt.outputPartitions(p) {
		l, ok := o.ends.Lookup(w.topic, w.partition)
		if !ok || l.Err != nil {
			continue
		}
		if outs[w.topic] == nil {
			outs[w.topic] = map[int32]int64{}
		}
		outs[w.topic][w.partition] = l.Offset
	}
	o.rt.counts(p).addTo(outs)
	o.rt.bind(p, outs)
	p.carryKept(outs, o.rt.routes[p.topic].Clean)
	return outs
}

// refreshed is of, with the further output partitions that a recovery has read. Retention would
// pass their offsets too.
func (o outputBounds) refreshed(p *part) ledger.Outputs {
	outs := o.of(p)
	for topic, ends := range outs {
		for n := range p.Outputs()[topic] {
			if l, ok := o.ends.Lookup(topic, n); n >= 0 && ok && l.Err == nil {
				ends[n] = l.Offset
			}
		}
	}
	return outs
}

// keepPartition applies topics.KeepsPartition to a raw partition's outputs.
func (rt *router) keepPartition(p *part, outs []*kgo.Record) {
	clean := rt.routes[p.topic].Clean
	count := rt.layout.Count(clean)
	if count == rt.layout.Count(p.topic) || p.partition >= count || !topics.KeepsPartition(p.Outputs(), p.topic, clean) {
		return
	}
	for _, out := range outs {
		if out.Topic == clean {
			out.Partition = p.partition
		}
	}
}

func (p *part) deliveries(clean string) resume.Deliveries {
	return resume.Deliveries{Raw: p.topic, Clean: clean, Partition: p.partition}
}

// carryKept keeps what the row knows of its clean partitions in outs, which will replace the row's.
func (p *part) carryKept(outs ledger.Outputs, clean string) {
	if p.row != nil {
		p.deliveries(clean).Carry(p.row, outs)
	}
}

// bind ties output offsets to the topics that exist now.
func (rt *router) bind(p *part, outs ledger.Outputs) {
	for _, topic := range rt.layout.Outputs(rt.routes[p.topic]) {
		if id, ok := rt.layout.ID(topic); ok {
			outs.Bind(topic, id)
		}
	}
}

// partitionCounts maps a raw topic and its outputs to their partition counts.
type partitionCounts map[string]int32

func (rt *router) counts(p *part) partitionCounts {
	c := partitionCounts{p.topic: rt.layout.Count(p.topic)}
	for _, topic := range rt.layout.Outputs(rt.routes[p.topic]) {
		c[topic] = rt.layout.Count(topic)
	}
	return c
}

// addTo stores the counts with the end offsets, so that recovery can detect a
// change of partitioning.
func (c partitionCounts) addTo(outs ledger.Outputs) {
	for topic, n := range c {
		if outs[topic] == nil {
			outs[topic] = map[int32]int64{}
		}
		outs[topic][ledger.OutputCount] = int64(n)
	}
}

// grown reports whether a topic's partition count differs from a stored one.
func (c partitionCounts) grown(then ledger.Outputs, topic string) bool {
	n, known := then[topic][ledger.OutputCount]
	return known && n != int64(c[topic])
}
