package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kadm"
)

// mark holds the ends of all topics at one time, but for the operator topic, which is compacted.
type mark struct {
	ends kadm.Offsets
	tag  int // no later record lies before the ends
	at   time.Time
}

func (s *steady) mark(ctx context.Context) (*mark, error) {
	ends, err := s.kafka.admin.ListEndOffsets(ctx, append(s.kafka.names(hub, side, shop), s.consumer.topics...)...)
	return &mark{ends.Offsets(), s.consumer.last(), time.Now()}, errors.Join(err, ends.Error())
}

// retentionPasses deletes all records before a new mark, and then goes on to the next. It holds
// from the first deletion on.
//
// Real retention leaves the ledger days to save its offsets. This one waits until they are saved,
// so the machine's speed does not matter. If that takes half of the patience, the sequence
// will fail. Retention passes anyway, so that later events can show the harm.
func (s *steady) retentionPasses() clause {
	var next *mark
	passed := false
	return clause{"retention", func(ctx context.Context) (err error) {
		if next == nil {
			m, err := s.mark(ctx)
			if err != nil {
				return err
			}
			next = m
		}
		if err = s.expireBefore(ctx, next); err == nil {
			next, passed = nil, true
		}
		if passed {
			return nil
		}
		return err
	}}
}

func (s *steady) expireBefore(ctx context.Context, m *mark) error {
	if err := s.consumer.reached(m); err != nil {
		return err
	}
	if err := s.saved(ctx, m); err != nil && s.unsaved == nil {
		if time.Since(m.at) < s.patience/2 {
			return err
		}
		s.unsaved = violated("offsets not saved", "after %s, %v", s.patience/2, err)
		s.note("%v", s.unsaved)
	}
	s.model.counts["advances of retention"]++
	done, err := s.kafka.admin.DeleteRecords(ctx, m.ends)
	return errors.Join(err, done.Error())
}

// saved returns an error while the position of a filtered partition lies before the mark.
func (s *steady) saved(ctx context.Context, m *mark) error {
	if err := s.connect(ctx); err != nil {
		return err
	}
	type position struct {
		Topic     string
		Partition int32
		Committed int64
		Outputs   map[string]map[int32]int64
	}
	rows, _ := s.db.Query(ctx, `select topic, partition, w_offset, outputs from dedup_position where topic = any($1)`, s.kafka.names(s.filtered...)) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[position])
	if err != nil {
		return err
	}
	if len(all) < len(s.partitions()) {
		return fmt.Errorf("only %d of %d partitions have a position", len(all), len(s.partitions()))
	}
	for _, p := range all {
		if end := m.ends[p.Topic][p.Partition].At; p.Committed < end {
			return fmt.Errorf("%s/%d has the committed offset %d, not %d", p.Topic, p.Partition, p.Committed, end)
		}
		for topic, offsets := range p.Outputs {
			for n, offset := range offsets {
				// A single offset can only be a transaction's marker.
				if end, listed := m.ends.Lookup(topic, n); listed && offset+1 < end.At {
					return fmt.Errorf("%s/%d has the end offset %d for %s/%d, not %d", p.Topic, p.Partition, offset, topic, n, end.At)
				}
			}
		}
	}
	return nil
}
