package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// progress is how far the filter is known to have committed a raw partition.
type progress struct {
	state ledger.PartitionState
	group groupOffset // without the hanging transaction
}

// RecordedOutcome compares the first record of t on each partition with the filter's
// progress, for a transaction whose decision Kafka has lost. It returns Committed if the
// filter is past one of them, Aborted if it is past none, and Unknown if none can be
// compared. Neither is a proof: the filter may have died before it recorded a commit, or have
// committed the records again after an abort.
func (s *Stores) RecordedOutcome(ctx context.Context, t *Transaction) (Decision, error) {
	known, err := s.knownProgress(ctx)
	if err != nil {
		return Unknown, err
	}
	var ranges []kafkarange.Range
	for _, p := range t.Places {
		ranges = append(ranges, kafkarange.Range{Topic: p.Topic, Partition: p.Partition, From: p.From, To: p.From + 1})
	}
	var first []*kgo.Record
	client := slices.Concat(s.Kafka, []kgo.Opt{kgo.FetchIsolationLevel(kgo.ReadUncommitted())})
	err = kafkarange.Each(ctx, ranges, kafkarange.Options{Client: client}, func(r *kgo.Record) error {
		first = append(first, r)
		return nil
	})
	if err != nil {
		return Unknown, fmt.Errorf("reading the records of transaction %s: %w", t.ID, err)
	}
	return recordedOutcome(first, known), nil
}

func (s *Stores) knownProgress(ctx context.Context) ([]progress, error) {
	states, err := s.Ledger.PartitionStates(ctx)
	if err != nil {
		return nil, err
	}
	// Not with RequireStable, which fails while the transaction hangs on the offsets.
	offsets, err := s.admin().FetchOffsets(ctx, s.Group)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, fmt.Errorf("reading the offsets of group %s: %w", s.Group, err)
	}
	var all []progress
	for _, state := range states {
		if state.Group != s.Group {
			continue
		}
		p := progress{state: state}
		if o, ok := offsets.Lookup(state.Topic, state.Partition.Partition); ok {
			if o.Err != nil {
				return nil, fmt.Errorf("reading the offset of group %s on %s/%d: %w", s.Group, o.Topic, o.Partition, o.Err)
			}
			p.group = s.classifyOffset(state, o.Offset)
		}
		all = append(all, p)
	}
	return all, nil
}

func recordedOutcome(first []*kgo.Record, known []progress) Decision {
	outcome := Unknown
	for _, r := range first {
		judge := outputOutcome
		if r.Topic == offsetsTopic {
			judge = offsetOutcome
		}
		switch judge(r, known) {
		case Committed:
			return Committed
		case Aborted:
			outcome = Aborted
		case Unknown:
		}
	}
	return outcome
}

// outputOutcome judges an output record. Released and replayed ones say nothing, because
// an earlier transaction committed their raw record.
func outputOutcome(r *kgo.Record, known []progress) Decision {
	o, err := topics.ReadOutput(r)
	if err != nil || o.Released || o.ReplayID != "" {
		return Unknown
	}
	p, ok := progressOf(known, o.Origin.Topic, o.Origin.Partition)
	switch {
	case !ok:
		return Unknown
	case p.state.Committed.Offset > o.Origin.Offset, p.group.ours && p.group.at.Offset > o.Origin.Offset:
		return Committed
	default:
		return Aborted
	}
}

// offsetOutcome judges an offset commit. One that does not advance the filter's own offset
// says nothing, because the ledger was there before it.
func offsetOutcome(r *kgo.Record, known []progress) Decision {
	key, value := kmsg.NewOffsetCommitKey(), kmsg.NewOffsetCommitValue()
	if key.ReadFrom(r.Key) != nil || value.ReadFrom(r.Value) != nil {
		return Unknown
	}
	p, ok := progressOf(known, key.Topic, key.Partition)
	switch {
	case !ok:
		return Unknown
	case p.state.Committed.Offset < value.Offset:
		return Aborted
	case p.group.ours && p.group.at.Offset < value.Offset:
		return Committed
	default:
		return Unknown
	}
}

// progressOf fails for a recreated topic, whose name fits several positions.
func progressOf(known []progress, topic string, partition int32) (found progress, ok bool) {
	n := 0
	for i := range known {
		if p := &known[i]; p.state.Topic == topic && p.state.Partition.Partition == partition {
			found = *p
			n++
		}
	}
	return found, n == 1
}
