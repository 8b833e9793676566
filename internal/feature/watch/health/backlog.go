package health

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/client"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// maxHeadReads bounds the batches that one look fetches. Partitions that stand still are read once.
const maxHeadReads = 16

// backlog is a raw partition with offsets beyond its committed one.
type backlog struct {
	topic          string
	id             ledger.Partition
	committed, end int64
	head           *records.Head // nil if not read
	scope          string        // of the head; "" if unknown
	since          time.Time     // when it was first seen at this committed offset
}

func (b *backlog) String() string { return fmt.Sprintf("%s/%d", b.topic, b.id.Partition) }

// setHead keeps the record's scope, and lets go of the record.
func (b *backlog) setHead(head records.Head, scopeOf ScopeReader) {
	if head.Record != nil && scopeOf != nil {
		b.scope = scopeOf(head.Record)
	}
	head.Record = nil
	b.head = &head
}

// waiting is the number of offsets from the first waiting record on.
func (b *backlog) waiting() int64 {
	switch {
	case b.head == nil:
		return b.end - b.committed
	case b.head.Found:
		return max(0, b.end-b.head.Offset)
	}
	return 0
}

// committedOffset follows the filter's rule: a group offset that another tool has set does not
// count once the ledger has a position.
func (in *Installation) committedOffset(id ledger.Partition, group kadm.OffsetResponse, row *ledger.PartitionState) int64 {
	if in.isStage {
		at, _ := resume.OfStage(in.LedgerID, id.Topic, in.Group, group.Offset)
		return at.Max(cmp.Or(row, &ledger.PartitionState{}).Committed).Offset
	}
	if row == nil {
		return group.At
	}
	if _, ours := topics.Exact(in.LedgerID, id.Topic, group.At, group.LeaderEpoch, group.Metadata); ours {
		return max(group.At, row.Committed.Offset)
	}
	return row.Committed.Offset
}

// backlogs reads the committed offsets before the log ends, so that no lag is negative.
func (in *Installation) backlogs(ctx context.Context, raw kadm.TopicDetails, rows map[ledger.Partition]*ledger.PartitionState) ([]*backlog, error) {
	offsets, err := in.Kafka.FetchOffsets(ctx, in.Group)
	if err != nil && rows == nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, fmt.Errorf("reading the group's offsets: %w", err)
	}
	starts, startErr := in.Kafka.ListStartOffsets(ctx, raw.Names()...)
	listEnds := in.Kafka.ListCommittedOffsets
	if in.isStage { // no other check sees files behind a gateway's open transaction
		listEnds = in.Kafka.ListEndOffsets
	}
	ends, endErr := listEnds(ctx, raw.Names()...)
	if err := cmp.Or(startErr, endErr, starts.Error(), ends.Error()); err != nil {
		return nil, fmt.Errorf("listing offsets: %w", err)
	}
	var all []*backlog
	ends.Each(func(end kadm.ListedOffset) {
		id := ledger.Partition{Topic: ledger.TopicID(raw[end.Topic].ID), Partition: end.Partition}
		group, _ := offsets.Lookup(end.Topic, end.Partition)
		start, _ := starts.Lookup(end.Topic, end.Partition)
		row := rows[id]
		if at := max(in.committedOffset(id, group, row), start.Offset); at < end.Offset && (row == nil || !row.Retired) {
			all = append(all, &backlog{topic: end.Topic, id: id, committed: at, end: end.Offset, since: in.now()})
		}
	})
	return all, in.readHeads(ctx, all)
}

// readHeads finds the first waiting records, those that have waited longest first.
func (in *Installation) readHeads(ctx context.Context, all []*backlog) (err error) {
	for _, b := range all {
		// Records may have followed the markers that an earlier look found.
		if was := in.behind[b.id]; was != nil && was.committed == b.committed && (was.waiting() > 0 || was.end == b.end) {
			b.head = was.head
			b.scope = was.scope
			b.since = was.since
		}
	}
	slices.SortFunc(all, func(a, b *backlog) int {
		return cmp.Or(a.since.Compare(b.since), cmp.Compare(b.waiting(), a.waiting()), cmp.Compare(a.String(), b.String()))
	})
	before := in.behind
	in.behind = map[ledger.Partition]*backlog{}
	reads := 0
	for _, b := range all {
		in.behind[b.id] = b
		if b.head != nil || reads == maxHeadReads || in.routine && before[b.id] == nil {
			continue
		}
		reads++
		head, readErr := in.First(ctx, topics.RecordAddress{Topic: b.topic, Partition: b.id.Partition, Offset: b.committed})
		if readErr == nil && (head.Found || !in.isStage) { // the stage commits past markers
			b.setHead(head, in.ScopeOf)
		}
		err = cmp.Or(err, readErr)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errNoAge, err)
	}
	return nil
}

var errNoAge = errors.New("the age of the oldest waiting record is unknown")

// lagOf sums the backlogs per raw topic.
func lagOf(raw []string, all []*backlog, now time.Time) []client.TopicLag {
	lag := make([]client.TopicLag, len(raw))
	for i, topic := range raw {
		lag[i].Topic = topic
	}
	for _, b := range all {
		l := &lag[slices.Index(raw, b.topic)]
		l.Offsets += b.waiting()
		if h := b.head; h != nil && h.Found && (l.OldestAt == nil || h.Timestamp.Before(time.Time(*l.OldestAt))) {
			l.Oldest, l.OldestAt = fmt.Sprintf("%s/%d", b, h.Offset), new(client.Time(h.Timestamp))
			l.OldestSeconds = max(0, now.Sub(h.Timestamp).Seconds())
			l.OldestScope = b.scope
		}
	}
	return lag
}
