package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The scripted mirror. It replaces each topic by a copy of its committed records under the same
// name, so the topic IDs and offsets change as they do on another cluster.

// lag says where the mirror has stopped copying a partition.
type lag struct {
	end  int64 // the partition's end offset at that time
	more int   // records that it still copies from there on
}

// stall stops the mirror at the present end of a partition, unless it has stopped there already.
func (c *cluster) stall(ctx context.Context, role string, number, more int) error {
	t := c.topics[role]
	if t == nil {
		return nil
	}
	p := partition{t.id, int32(number) % t.partitions}
	if c.lags[p] != nil {
		return nil
	}

	ends, err := c.admin.ListEndOffsets(ctx, t.name)
	if err := errors.Join(err, ends.Error()); err != nil {
		return err
	}
	c.lags[p] = &lag{end: ends[t.name][p.number].Offset, more: more}
	return nil
}

// copies reports whether the mirror gets the next record of the partition. l may be nil.
func (l *lag) copies(offset int64) bool {
	if l == nil || offset < l.end {
		return true
	}
	l.more--
	return l.more >= 0
}

// mirrored is a record on its way to the mirror.
type mirrored struct {
	role     string
	from, to address
	*kgo.Record
}

// mirror replaces all topics and deletes the groups. In an old mirror, retention has been at work.
func (c *cluster) mirror(ctx context.Context, old bool) ([]*mirrored, error) {
	roles := slices.Sorted(maps.Keys(c.topics))
	starts, err := c.admin.ListStartOffsets(ctx, c.names(roles...)...)
	if err := errors.Join(err, starts.Error()); err != nil {
		return nil, err
	}
	copied, err := c.readForMirror(ctx, roles, starts)
	if err != nil {
		return nil, err
	}

	if err := c.replace(ctx, roles); err != nil {
		return nil, err
	}
	if old {
		if err := c.age(ctx, starts); err != nil {
			return nil, err
		}
	}
	return copied, c.write(ctx, copied)
}

func (c *cluster) readForMirror(ctx context.Context, roles []string, starts kadm.ListedOffsets) (copied []*mirrored, err error) {
	for _, t := range c.topics {
		for n, start := range starts[t.name] {
			t.read[n] = start.Offset
		}
	}

	err = c.read(ctx, func(role string, rec *kgo.Record) error {
		from := c.addressOf(role, rec)
		if c.lags[from.partition].copies(from.offset) {
			copied = append(copied, &mirrored{role: role, from: from, Record: &kgo.Record{
				Topic: rec.Topic, Partition: rec.Partition, Key: rec.Key, Value: rec.Value, Headers: rec.Headers, Timestamp: rec.Timestamp,
			}})
		}
		return nil
	}, roles...)
	clear(c.lags)
	return copied, err
}

func (c *cluster) replace(ctx context.Context, roles []string) error {
	if err := c.reset(ctx, "delete"); err != nil {
		return err
	}
	deleted, err := c.admin.DeleteTopics(ctx, c.names(roles...)...)
	if err := errors.Join(err, deleted.Error()); err != nil {
		return fmt.Errorf("deleting the topics: %w", err)
	}

	for _, role := range roles {
		if err := c.create(ctx, role, c.topics[role].partitions); err != nil {
			return err
		}
	}
	return c.awaitTopics(ctx)
}

// expiredCopies is how many records retention has deleted from a partition of an old mirror.
const expiredCopies = 3

// age moves the log start of the inputs, and of each output partition whose original had lost records.
func (c *cluster) age(ctx context.Context, starts kadm.ListedOffsets) error {
	var expired []*kgo.Record
	var ends kadm.Offsets
	for role, t := range c.topics {
		isInput := role == intake || slices.Contains(rawRoles, role)
		for n := range t.partitions {
			if !isInput && starts[t.name][n].Offset == 0 {
				continue
			}
			for range expiredCopies {
				expired = append(expired, &kgo.Record{Topic: t.name, Partition: n})
			}
			ends.AddOffset(t.name, n, expiredCopies, -1)
			t.read[n] = expiredCopies
		}
	}

	if err := c.client.ProduceSync(ctx, expired...).FirstErr(); err != nil {
		return err
	}
	done, err := c.admin.DeleteRecords(ctx, ends)
	return errors.Join(err, done.Error())
}

func (c *cluster) write(ctx context.Context, copied []*mirrored) error {
	var records []*kgo.Record
	for _, m := range copied {
		records = append(records, m.Record)
	}
	if err := c.client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return fmt.Errorf("writing the mirror: %w", err)
	}

	for _, m := range copied {
		m.to = c.addressOf(m.role, m.Record)
		c.topics[m.role].read[m.Partition] = m.Offset + 1
	}
	return nil
}
