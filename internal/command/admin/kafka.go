package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/consumergroup"
)

func (s *Stores) topicNames(ctx context.Context) (map[ledger.TopicID]string, error) {
	all, err := s.admin().ListTopics(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing topics: %w", err)
	}
	names := map[ledger.TopicID]string{}
	for _, t := range all {
		if t.Err == nil {
			names[ledger.TopicID(t.ID)] = t.Topic
		}
	}
	return names, nil
}

// topicID returns the topic's current ID.
func (s *Stores) topicID(ctx context.Context, name string) (ledger.TopicID, error) {
	all, err := s.admin().ListTopics(ctx, name)
	if err != nil {
		return ledger.TopicID{}, fmt.Errorf("describing topic %s: %w", name, err)
	}
	t, ok := all[name]
	switch {
	case !ok || errors.Is(t.Err, kerr.UnknownTopicOrPartition):
		return ledger.TopicID{}, fmt.Errorf("raw topic %s does not exist or is not authorized: grant Describe on it or, if it was deleted, run dedup topics retire %s@TOPIC-ID", name, name)
	case t.Err != nil:
		return ledger.TopicID{}, fmt.Errorf("describing topic %s: %w", name, t.Err)
	}
	return ledger.TopicID(t.ID), nil
}

// members counts a group's members. A killed one counts until its session times out.
func (s *Stores) members(ctx context.Context, group string) (int, error) {
	g, err := consumergroup.Describe(ctx, s.admin(), group)
	if err != nil {
		return 0, err
	}
	if n := len(g.Members); n > 0 || g.State == "Empty" || g.State == "Dead" {
		return n, nil
	}
	return 1, nil // rebalancing, so not empty
}

// groupOffset is the group's committed offset of one partition.
type groupOffset struct {
	found, ours bool
	at          ledger.Position
	seq         int64
}

// offset fetches the group's offset with RequireStable (KIP-447). It fails if an open
// transaction could still change it.
func (s *Stores) offset(ctx context.Context, group string, state ledger.PartitionState) (g groupOffset, err error) {
	req := kmsg.NewPtrOffsetFetchRequest()
	req.RequireStable = true
	rg := kmsg.NewOffsetFetchRequestGroup()
	rg.Group = group
	rt := kmsg.NewOffsetFetchRequestGroupTopic()
	rt.Topic, rt.TopicID, rt.Partitions = state.Topic, state.Partition.Topic, []int32{state.Partition.Partition}
	rg.Topics = append(rg.Topics, rt)
	req.Groups = append(req.Groups, rg)
	resp, err := req.RequestWith(ctx, s.Client)
	if err == nil && len(resp.Groups) != 1 {
		err = fmt.Errorf("expected one group in the response, got %d", len(resp.Groups))
	}
	if err == nil {
		err = kerr.ErrorForCode(resp.Groups[0].ErrorCode)
	}
	if errors.Is(err, kerr.GroupIDNotFound) {
		return g, nil
	}
	if err != nil {
		return g, fmt.Errorf("reading the offsets of group %s: %w", group, err)
	}
	for _, t := range resp.Groups[0].Topics {
		for _, p := range t.Partitions {
			if p.Partition != state.Partition.Partition {
				continue
			}
			err := kerr.ErrorForCode(p.ErrorCode)
			if errors.Is(err, kerr.UnstableOffsetCommit) {
				return g, refuse(state, "a transaction of the filter is open on its offset: try again when it ends, within kafka.transaction_timeout")
			}
			if err != nil {
				return g, fmt.Errorf("reading the offset of group %s: %w", group, err)
			}
			return s.classifyOffset(state, p.Offset, p.LeaderEpoch, p.Metadata), nil
		}
	}
	return g, nil
}

// classifyOffset uses the commit marker to decide whether the filter wrote the offset.
func (s *Stores) classifyOffset(state ledger.PartitionState, offset int64, epoch int32, metadata *string) groupOffset {
	if offset < 0 {
		return groupOffset{}
	}
	g := groupOffset{found: true, at: ledger.Position{Epoch: epoch, Offset: offset}}
	if metadata == nil {
		return g
	}
	g.seq, g.ours = topics.Exact(s.Ledger.ID(), state.Partition.Topic, offset, epoch, *metadata)
	return g
}

// ledgerLostCommits reports whether the group's offset shows that PostgreSQL lost commits.
func (g groupOffset) ledgerLostCommits(state ledger.PartitionState) bool {
	return g.ours && (state.D.Less(g.at) || state.Seq < g.seq)
}

// bounds returns a raw partition's log start and end offsets.
func (s *Stores) bounds(ctx context.Context, state ledger.PartitionState) (start, end kadm.ListedOffset, err error) {
	return s.logBounds(ctx, state.Topic, state.Partition.Partition)
}

func (s *Stores) logBounds(ctx context.Context, topic string, partition int32) (start, end kadm.ListedOffset, err error) {
	starts, err := s.admin().ListStartOffsets(ctx, topic)
	if err != nil {
		return start, end, fmt.Errorf("listing log starts of %s: %w", topic, err)
	}
	ends, err := s.admin().ListEndOffsets(ctx, topic)
	if err != nil {
		return start, end, fmt.Errorf("listing log ends of %s: %w", topic, err)
	}
	start, ok := starts.Lookup(topic, partition)
	end, ok2 := ends.Lookup(topic, partition)
	if !ok || !ok2 || start.Err != nil || end.Err != nil {
		return start, end, fmt.Errorf("%s/%d: the broker lists no offsets: %w", topic, partition, errors.Join(start.Err, end.Err))
	}
	return start, end, nil
}

// resolve pairs an offset with the leader epoch of the preceding record. With the current
// epoch, later records of an older epoch would sort below the position and be skipped.
func (s *Stores) resolve(ctx context.Context, state ledger.PartitionState, offset int64, start, end kadm.ListedOffset) (ledger.Position, error) {
	at := ledger.Position{Epoch: max(end.LeaderEpoch, start.LeaderEpoch, 0), Offset: offset}
	if start.Offset == end.Offset {
		return at, nil
	}
	before := max(offset-1, start.Offset)
	for e := at.Epoch; e >= 0; {
		var req kadm.OffsetForLeaderEpochRequest
		req.Add(state.Topic, state.Partition.Partition, e)
		rs, err := s.admin().OffsetForLeaderEpoch(ctx, req)
		r := rs[state.Topic][state.Partition.Partition]
		if err == nil {
			err = r.Err
		}
		if err != nil {
			return at, fmt.Errorf("reading the leader epochs of %s: %w", partitionName(state), err)
		}
		if r.LeaderEpoch < 0 || r.EndOffset <= before {
			break // the preceding record belongs to at.Epoch
		}
		at.Epoch, e = r.LeaderEpoch, r.LeaderEpoch-1
	}
	return at, nil
}
