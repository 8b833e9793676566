package processor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/topics/consumergroup"
)

// removeSurplus removes the static members that the slot's previous process left behind
// because it had more sessions. Their partitions would wait for the session timeout.
func (gm *groupMonitor) removeSurplus(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	g, err := consumergroup.Describe(ctx, gm.kafka.adm, gm.cfg.Group)
	for _, m := range surplus(g.Members, gm.proc.transactionalID(0), gm.cfg.Sessions) {
		if failed := gm.kafka.removeMember(ctx, gm.cfg.Group, m); failed != nil {
			err = errors.Join(err, failed)
		} else {
			gm.log.Info("removed a session of the slot's previous process from the group", "instance", *m.InstanceID)
		}
	}
	if err != nil {
		gm.log.Debug("removing the previous process's sessions failed", "error", err)
	}
}

// surplus returns the members with the slot of the instance ID first, and a session number
// that this process does not use.
func surplus(members []kadm.DescribedGroupMember, first string, sessions int) (all []kmsg.LeaveGroupRequestMember) {
	slot := strings.TrimSuffix(first, "0")
	for i := range members {
		m := &members[i]
		if m.InstanceID == nil {
			continue
		}
		number, ours := strings.CutPrefix(*m.InstanceID, slot)
		if n, err := strconv.Atoi(number); ours && err == nil && n >= sessions {
			all = append(all, kmsg.LeaveGroupRequestMember{MemberID: m.MemberID, InstanceID: m.InstanceID, Reason: new("fewer sessions")})
		}
	}
	return all
}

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
// Likewise a static member that returns without a topic, as in a rollback, gets that topic's
// partitions again.
//
// Every session watches, because only the leader's rejoin is sure to start a rebalance.
func (gm *groupMonitor) watchAssignment(ctx context.Context) {
	wait, before := assignmentRecheck, false
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		missing, stable, err := gm.kafka.unassigned(ctx, gm.cfg.Group)
		wait = assignmentEvery
		switch {
		case err != nil:
			gm.log.Debug("checking the group's assignment failed", "error", err)
		case !stable, len(missing) > 0 && !before:
			wait = assignmentRecheck
		case len(missing) > 0:
			gm.log.Info("raw partitions are assigned to no session; starting a rebalance", "topic", missing[0].topic, "partition", missing[0].partition, "count", len(missing))
			gm.kafka.gts.Client().ForceMetadataRefresh()
			gm.kafka.gts.Client().ForceRebalance()
		}
		before = len(missing) > 0 && !before
	}
}

// unassigned returns the partitions of the group's topics that no member consumes. It
// returns none unless the group is stable.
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

// logIdle logs once, after all local sessions have joined, if the group has more
// sessions than raw partitions. A failed check does not stop the filter.
func (gm *groupMonitor) logIdle(ctx context.Context) {
	if gm.index != 0 || !gm.proc.allJoined() || gm.proc.counted.Swap(true) {
		return
	}
	members, partitions, err := gm.sums(ctx)
	switch {
	case err != nil:
		gm.log.Debug("counting the group's sessions failed", "error", err)
	case members > partitions:
		gm.log.Info("more sessions than raw partitions: some stay idle",
			"sessions", members, "raw_partitions", partitions, "idle", members-partitions, "sessions_here", gm.cfg.Sessions)
	}
}

// sums counts the group's members and the raw partitions.
func (gm *groupMonitor) sums(ctx context.Context) (members, partitions int, err error) {
	g, err := consumergroup.Describe(ctx, gm.kafka.adm, gm.cfg.Group)
	if err != nil {
		return 0, 0, err
	}
	all, err := gm.kafka.adm.ListTopics(ctx)
	if err != nil {
		return 0, 0, fmt.Errorf("listing topics: %w", err)
	}
	for _, t := range all {
		if t.Err == nil && gm.cfg.Router.IsRaw(t.Topic) {
			partitions += len(t.Partitions)
		}
	}
	return len(g.Members), partitions, nil
}
