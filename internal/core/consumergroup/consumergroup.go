// Package consumergroup describes the filter's consumer group under either rebalance
// protocol.
package consumergroup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Group is a consumer group.
type Group struct {
	State    string                      // Dead if the group does not exist
	Members  []kadm.DescribedGroupMember // Join and Assigned are not always set
	Assigned map[string]kadm.TopicsSet   // by member ID
}

const dead = "Dead"

var filterClient = regexp.MustCompile(`^dedup-ledger-.+-\d+-\d+$`)

// IsFilter reports whether a member's client ID is that of a filter session.
func IsFilter(clientID string) bool { return filterClient.MatchString(clientID) }

// Rebalancing reports whether the members' topics and partitions are unsettled.
func (g Group) Rebalancing() bool {
	return g.State != "Stable" && g.State != "Empty" && g.State != dead
}

// FilteredTopics returns the topics that the group's filters have or ask for.
func (g Group) FilteredTopics() map[string]bool {
	all := map[string]bool{}
	for _, m := range g.Members {
		if !IsFilter(m.ClientID) {
			continue
		}
		names := g.Assigned[m.MemberID].Topics()
		if join, ok := m.Join.AsConsumer(); ok {
			names = append(names, join.Topics...)
		}
		for _, name := range names {
			all[name] = true
		}
	}
	return all
}

// Describe describes a group. One member with the consumer protocol (KIP-848) converts the
// whole group, and DescribeGroups then reports that it does not exist.
func Describe(ctx context.Context, adm *kadm.Client, name string) (Group, error) {
	g, err := describeClassic(ctx, adm, name)
	if err == nil && g.State == dead {
		g, err = describeConsumer(ctx, adm, name)
	}
	if err != nil {
		return Group{}, fmt.Errorf("describing group %s: %w", name, err)
	}
	return g, nil
}

func describeClassic(ctx context.Context, adm *kadm.Client, name string) (Group, error) {
	all, err := adm.DescribeGroups(ctx, name)
	d := all[name]
	if errors.Is(d.Err, kerr.GroupIDNotFound) {
		return Group{State: dead}, nil
	}
	g := Group{State: d.State, Members: d.Members, Assigned: map[string]kadm.TopicsSet{}}
	for _, m := range d.Members {
		alone := kadm.DescribedGroup{Members: []kadm.DescribedGroupMember{m}}
		g.Assigned[m.MemberID] = alone.AssignedPartitions()
	}
	return g, cmp.Or(err, d.Err)
}

func describeConsumer(ctx context.Context, adm *kadm.Client, name string) (Group, error) {
	all, err := adm.DescribeConsumerGroups(ctx, name)
	d := all[name]
	if errors.Is(d.Err, kerr.GroupIDNotFound) || errors.Is(d.Err, kerr.UnsupportedVersion) || err != nil && !offered(ctx, adm) {
		return Group{State: dead}, nil
	}
	g := Group{State: d.State, Assigned: map[string]kadm.TopicsSet{}}
	for i := range d.Members {
		m := &d.Members[i]
		g.Members = append(g.Members, kadm.DescribedGroupMember{MemberID: m.MemberID, InstanceID: m.InstanceID, ClientID: m.ClientID, ClientHost: m.ClientHost})
		g.Assigned[m.MemberID] = m.Assignment
	}
	return g, cmp.Or(err, d.Err)
}

// offered is false only if a broker says that it lacks the request. The client's own error
// for that has no type.
func offered(ctx context.Context, adm *kadm.Client) bool {
	brokers, _ := adm.ApiVersions(ctx)
	for _, b := range brokers {
		if b.Err != nil {
			continue
		}
		if _, has := b.KeyMaxVersion(kmsg.ConsumerGroupDescribe.Int16()); !has {
			return false
		}
	}
	return true
}
