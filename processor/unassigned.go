package processor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

const (
	assignmentEvery   = 20 * time.Second
	assignmentRecheck = 2 * time.Second // a cooperative rebalance leaves partitions unassigned briefly
)

// watchAssignment forces a rebalance if a raw partition has no member. The group leader
// normally notices new partitions, but only by comparing with its own earlier metadata:
//
//	the leader's client closes, and its static member stays in the group
//	a raw topic gets another partition
//	the new client sees that partition from the start, and gets the old assignment
//
// Every session watches, because only the leader's rejoin is sure to start a rebalance.
func (s *session) watchAssignment(ctx context.Context) {
	wait, before := assignmentRecheck, false
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		missing, stable, err := s.kafka.unassigned(ctx, s.cfg.Group)
		wait = assignmentEvery
		switch {
		case err != nil:
			s.log.Debug("checking the group's assignment failed", "error", err)
		case !stable, len(missing) > 0 && !before:
			wait = assignmentRecheck
		case len(missing) > 0:
			s.log.Info("raw partitions are assigned to no session; starting a rebalance", "topic", missing[0].topic, "partition", missing[0].partition, "count", len(missing))
			s.kafka.gts.Client().ForceMetadataRefresh()
			s.kafka.gts.Client().ForceRebalance()
		}
		before = len(missing) > 0 && !before
	}
}

// unassigned returns the partitions of the group's topics that no member has. It returns
// none unless the group is stable.
func (c *client) unassigned(ctx context.Context, group string) (missing []topicPartition, stable bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, assignmentEvery)
	defer cancel()
	if member, _ := c.gts.Client().GroupMetadata(); member == "" {
		return nil, true, nil // no raw topic exists yet
	}
	groups, err := c.adm.DescribeGroups(ctx, group)
	if err := errors.Join(err, groups.Error()); err != nil {
		return nil, false, fmt.Errorf("describing the group: %w", err)
	}
	g := groups[group]
	subscribed := g.JoinTopics()
	if g.State != "Stable" || len(subscribed) == 0 {
		return nil, g.State == "Stable", nil
	}
	details, err := c.adm.ListTopics(ctx, subscribed...)
	if err != nil {
		return nil, true, fmt.Errorf("listing the raw partitions: %w", err)
	}
	assigned := g.AssignedPartitions()
	details.EachPartition(func(p kadm.PartitionDetail) {
		if !assigned.Lookup(p.Topic, p.Partition) {
			missing = append(missing, topicPartition{p.Topic, p.Partition})
		}
	})
	return missing, true, nil
}
