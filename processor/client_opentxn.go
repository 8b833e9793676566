package processor

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

// errProducer means that the client can no longer produce, so the session must be
// rebuilt.
var errProducer = errors.New("the Kafka producer ID is no longer usable")

// offsetsTopic keeps the offsets of groups.
const offsetsTopic = "__consumer_offsets"

// openTransactions returns the partitions where an earlier transaction of this
// producer is still open. No new transaction may touch them, because the next
// marker ends everything that the producer has written there. If Kafka has lost a
// marker:
//
//	batch 1 commits, but clean gets no marker
//	batch 2 begins and adds clean to its transaction
//	batch 2 aborts, which also aborts batch 1 in clean although its offsets are committed
//
// Likewise, a commit would expose aborted records. The group's partition of
// __consumer_offsets is checked too if the ACLs allow it.
func (c *client) openTransactions(ctx context.Context, group string, outs []topicPartition) (map[topicPartition]bool, error) {
	id, _, err := c.gts.Client().ProducerID(ctx)
	if err != nil {
		if ctx.Err() != nil {
			return nil, fmt.Errorf("fetching the producer ID: %w", context.Cause(ctx))
		}
		return nil, fmt.Errorf("%w: %w", errProducer, err)
	}
	set := kadm.TopicsSet{}
	for _, w := range outs {
		set.Add(w.topic, w.partition)
	}
	if n := c.offsetsCount(ctx); n > 0 {
		set.Add(offsetsTopic, topics.CoordinatorPartition(group, n))
	}
	if len(set) == 0 { // kadm treats an empty set as all topics
		return nil, nil //nolint:nilnil // no partitions to check
	}
	described, err := c.adm.DescribeProducers(ctx, set)
	if denied := new(kadm.AuthError); errors.As(err, &denied) && c.offsets > 0 {
		delete(set, offsetsTopic)
		c.offsets = -1
		described, err = c.adm.DescribeProducers(ctx, set)
	}
	if err != nil {
		return nil, fmt.Errorf("describing producers: %w", err)
	}
	open := map[topicPartition]bool{}
	for _, t := range described {
		for _, p := range t.Partitions {
			if p.Err != nil {
				return nil, fmt.Errorf("describing the producers of %s/%d: %w", p.Topic, p.Partition, p.Err)
			}
			if mine, ok := p.ActiveProducers[id]; ok && mine.CurrentTxnStartOffset >= 0 {
				open[topicPartition{p.Topic, p.Partition}] = true
			}
		}
	}
	return open, nil
}

// offsetsCount returns the partition count of __consumer_offsets, or a value below
// 1 if it cannot be described.
func (c *client) offsetsCount(ctx context.Context) int {
	if c.offsets == 0 {
		all, err := c.adm.ListTopicsWithInternal(ctx, offsetsTopic)
		if err != nil && !errors.As(err, new(*kadm.AuthError)) {
			return 0
		}
		c.offsets = -1
		if t := all[offsetsTopic]; t.Err == nil && len(t.Partitions) > 0 {
			c.offsets = len(t.Partitions)
		}
	}
	return c.offsets
}

// partitionsOf returns the distinct partitions of the records.
func partitionsOf(outs []*kgo.Record) (all []topicPartition) {
	seen := make(map[topicPartition]bool, 8)
	for r := range lastOfRuns(outs) {
		if w := (topicPartition{r.Topic, r.Partition}); !seen[w] {
			seen[w] = true
			all = append(all, w)
		}
	}
	return all
}

// anyOf reports whether a transaction is open on any of outs or on the group's
// offsets.
func anyOf(open map[topicPartition]bool, outs []topicPartition) bool {
	for _, w := range outs {
		if open[w] {
			return true
		}
	}
	for w := range open {
		if w.topic == offsetsTopic {
			return true
		}
	}
	return false
}
