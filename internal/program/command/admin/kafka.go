package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/config"
	"dedupledger/internal/core/consumergroup"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func (s *Stores) topicNames(ctx context.Context) (map[ledger.TopicID]string, error) {
	// WithAuthorizedOps bypasses the metadata cache, where a denied topic would fail the listing.
	all, err := s.admin().ListTopics(kadm.WithAuthorizedOps(ctx))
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
	ours bool
	at   ledger.Position
	seq  int64
}

// offset fetches the group's offset with RequireStable (KIP-447). It fails if an open
// transaction could still change it.
func (s *Stores) offset(ctx context.Context, group string, state ledger.PartitionState) (g groupOffset, err error) {
	all, err := resume.Offsets(ctx, s.Client, group, map[ledger.Partition]string{state.Partition: state.Topic})
	switch o, stable := all[state.Partition]; {
	case errors.Is(err, kerr.GroupIDNotFound):
		return g, nil
	case err != nil:
		return g, fmt.Errorf("group %s: %w", group, err)
	case !stable:
		return g, refuse(state, "a transaction of the filter is open on its offset: try again when it ends, within kafka.transaction_timeout")
	case state.Intake:
		g.at, g.ours = resume.OfStage(s.Ledger.ID(), state.Partition.Topic, group, o)
		return g, nil
	default:
		return s.classifyOffset(state, o), nil
	}
}

// of returns the stores with the group that consumes a raw or intake topic.
func (s *Stores) of(topic string) *Stores {
	own := *s
	if s.Router.RawOf(topic) != "" {
		own.Group = config.Kafka{Group: s.Group}.SplitGroup()
	}
	return &own
}

// classifyOffset uses the commit marker to decide whether the filter wrote the offset.
func (s *Stores) classifyOffset(state ledger.PartitionState, o kadm.Offset) groupOffset {
	if o.At < 0 {
		return groupOffset{}
	}
	g := groupOffset{at: ledger.Position{Epoch: o.LeaderEpoch, Offset: o.At}}
	g.seq, g.ours = topics.Exact(s.Ledger.ID(), state.Partition.Topic, o.At, o.LeaderEpoch, o.Metadata)
	return g
}

// ledgerLostCommits reports whether the group's offset shows that PostgreSQL lost commits.
// The split stage saves its position only after a commit.
func (g groupOffset) ledgerLostCommits(state ledger.PartitionState) bool {
	return g.ours && !state.Intake && (state.Decided.Less(g.at) || state.Seq < g.seq)
}

// bounds returns a raw partition's log start and end offsets.
func (s *Stores) bounds(ctx context.Context, state ledger.PartitionState) (start, end kadm.ListedOffset, err error) {
	return s.logBounds(ctx, state.Topic, state.Partition.Partition)
}

func (s *Stores) logBounds(ctx context.Context, topic string, partition int32) (start, end kadm.ListedOffset, err error) {
	b, err := resume.ListBounds(ctx, s.admin(), topic)
	if err != nil {
		return start, end, err
	}
	return b.Of(topic, partition)
}
