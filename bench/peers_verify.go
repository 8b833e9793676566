package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/rig"
)

// defects counts how an output topic differs from one copy of each message.
type defects struct{ lost, doubled, altered int }

func (d defects) String() string {
	text := fmt.Sprintf("%s lost, %s doubled", thousands(float64(d.lost)), thousands(float64(d.doubled)))
	if d.altered > 0 {
		text += fmt.Sprintf(", %d altered", d.altered)
	}
	return text
}

func (d defects) err() error {
	if d == (defects{}) {
		return nil
	}
	return fmt.Errorf("wrong output: %s", d)
}

// tally compares output records with the checksums of the messages sent.
type tally struct {
	defects
	sums []uint32
	seen []bool
}

func newTally(sums []uint32) *tally {
	return &tally{defects{lost: len(sums)}, sums, make([]bool, len(sums))}
}

// messageOf returns a record's message number, and whether such a record was sent.
func messageOf(r *kgo.Record, sums []uint32) (n int64, intact bool) {
	n = numberOf(r.Value)
	return n, n >= 0 && n < int64(len(sums)) && sums[n] == checksum(r)
}

func (t *tally) add(r *kgo.Record) {
	switch n, intact := messageOf(r, t.sums); {
	case !intact:
		t.altered++
	case t.seen[n]:
		t.doubled++
	default:
		t.seen[n] = true
		t.lost--
	}
}

// consumer reads a topic's committed records from the start.
func (s *stage) consumer(topic string, opts ...kgo.Opt) (*kgo.Client, error) {
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(s.Services.KafkaBrokers...),
		kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	if err != nil {
		return nil, fmt.Errorf("creating a consumer: %w", err)
	}
	return cl, nil
}

// verify compares a job's clean topics together with the checksums of the messages sent.
func (s *stage) verify(ctx context.Context, j *job, sums []uint32) (defects, error) {
	t := newTally(sums)
	add := func(r *kgo.Record) {
		t.add(r)
		if j.eachClean != nil {
			j.eachClean(r)
		}
	}
	for _, topic := range j.clean {
		if err := s.readAll(ctx, topic, add); err != nil {
			return defects{}, err
		}
	}
	return t.defects, nil
}

// readAll reads a topic up to its high watermarks, so it waits for open transactions.
func (s *stage) readAll(ctx context.Context, topic string, each func(*kgo.Record)) error {
	ctx, cancel := context.WithTimeout(ctx, rig.StuckAfter)
	defer cancel()
	ends, err := s.Admin.ListEndOffsets(ctx, topic)
	if err = errors.Join(err, ends.Error()); err != nil {
		return fmt.Errorf("listing the end offsets of %s: %w", topic, err)
	}
	cl, err := s.consumer(topic, kgo.KeepControlRecords())
	if err != nil {
		return err
	}
	defer cl.Close()
	var end, read counts
	for p, o := range ends[topic] {
		end[p] = o.Offset
	}
	for read != end {
		fetches := cl.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("reading %s: %w", topic, err)
		}
		for r := range fetches.RecordsAll() {
			read[r.Partition] = min(r.Offset+1, end[r.Partition])
			if !r.Attrs.IsControl() {
				each(r)
			}
		}
	}
	return nil
}
