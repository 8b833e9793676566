package resume

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

type topicPartition struct {
	topic     string
	partition int32
}

const (
	assignmentEvery   = 20 * time.Second
	assignmentRecheck = 2 * time.Second // a cooperative rebalance leaves partitions unassigned briefly
)

// WatchAssignment forces a rebalance if a partition has no member, until ctx ends. The group leader
// normally notices new partitions, but only by comparing with its own earlier metadata:
//
//	the leader's client closes, and its static member stays in the group
//	a raw topic gets another partition
//	the new client sees that partition from the start, and gets the old assignment
//
// Likewise a static member that returns without a topic, as in a rollback, gets that topic's
// partitions again. And a cooperative rebalance can stop halfway:
//
//	a member has to give up a partition, which nobody gets until that member has rejoined
//	it is killed first, and its static successor takes its place without a rebalance
//
// Every session watches, because only the leader's rejoin is sure to start a rebalance.
func WatchAssignment(ctx context.Context, cl *kgo.Client, group string, log *slog.Logger) {
	wait, before := assignmentRecheck, false
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		missing, stable, err := unassigned(ctx, cl, group)
		wait = assignmentEvery
		switch {
		case err != nil:
			log.Debug("checking the group's assignment failed", "error", err)
		case !stable, len(missing) > 0 && !before:
			wait = assignmentRecheck
		case len(missing) > 0:
			log.Info("partitions are assigned to no session; starting a rebalance", "topic", missing[0].topic, "partition", missing[0].partition, "count", len(missing))
			cl.ForceMetadataRefresh()
			cl.ForceRebalance()
		}
		before = len(missing) > 0 && !before
	}
}

// unassigned returns the partitions of the group's topics that no member consumes. It
// returns none unless the group is stable.
func unassigned(ctx context.Context, cl *kgo.Client, group string) (missing []topicPartition, stable bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, assignmentEvery)
	defer cancel()
	if member, _ := cl.GroupMetadata(); member == "" {
		return nil, true, nil // no topic exists yet
	}
	adm := kadm.NewClient(cl)
	groups, err := adm.DescribeGroups(ctx, group)
	if err := errors.Join(err, groups.Error()); err != nil {
		return nil, false, fmt.Errorf("describing the group: %w", err)
	}
	g := groups[group]
	subscribed := g.JoinTopics()
	if g.State != "Stable" || len(subscribed) == 0 {
		return nil, g.State == "Stable", nil
	}
	details, err := adm.ListTopics(ctx, subscribed...)
	if err != nil {
		return nil, true, fmt.Errorf("listing the partitions: %w", err)
	}
	assigned := g.AssignedPartitions()
	details.EachPartition(func(p kadm.PartitionDetail) {
		if !assigned.Lookup(p.Topic, p.Partition) {
			missing = append(missing, topicPartition{p.Topic, p.Partition})
		}
	})
	return append(missing, unsubscribed(g.Members)...), true, nil
}

// unsubscribed returns the partitions that members have although they did not ask for the topic.
func unsubscribed(members []kadm.DescribedGroupMember) (stale []topicPartition) {
	for _, m := range members {
		join, joined := m.Join.AsConsumer()
		assignment, assigned := m.Assigned.AsConsumer()
		if !joined || !assigned {
			continue
		}
		for _, t := range assignment.Topics {
			if len(t.Partitions) > 0 && !slices.Contains(join.Topics, t.Topic) {
				stale = append(stale, topicPartition{t.Topic, t.Partitions[0]})
			}
		}
	}
	return stale
}
