package movegroup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/consumergroup"
	"dedupledger/topics"
)

const filterPoll = 500 * time.Millisecond

// moved is the metadata of the offsets that a move leaves on both topics. A consumer's next
// commit replaces it, which shows on which of them the group has gone on.
func moved(offset int64) string { return "dedup-move-group:" + strconv.FormatInt(offset, 10) }

// commits are a group's offsets in the topics of the move.
type commits map[partition]kadm.Offset

func (m *mover) commitsOf(ctx context.Context, group string) (commits, error) {
	all, err := clients.GroupOffsets(ctx, m.adm, group)
	if err == nil {
		err = all.Error()
	}
	if errors.Is(err, kerr.UnstableOffsetCommit) {
		return nil, refuse("group %s has offsets in an open transaction; try again when that has ended", group)
	}
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, fmt.Errorf("reading the offsets of group %s: %w", group, err)
	}
	found := commits{}
	for _, p := range slices.Concat(m.raws, m.outs) {
		if o, ok := all.Lookup(p.topic, p.n); ok && o.At >= 0 {
			found[p] = o.Offset
		}
	}
	return found, nil
}

// stoppedGroup returns the offsets of the group to move, if it has no members.
func (m *mover) stoppedGroup(ctx context.Context) (commits, error) {
	if m.Group == m.FilterGroup {
		return nil, refuse("%s is the filter's own group; name the group of your consumers", m.Group)
	}
	found, err := m.commitsOf(kadm.RequireStable(ctx), m.Group)
	if err != nil {
		return nil, err
	}
	g, err := consumergroup.Describe(ctx, m.adm, m.Group)
	switch {
	case err != nil:
		return nil, err
	case g.State == "Dead" && len(found) == 0:
		return nil, refuse("group %q does not exist", m.Group)
	case len(g.Members) > 0 || g.State != "Empty" && g.State != "Dead":
		return nil, refuse("group %s is running (members: %d); stop its consumers. One that was killed counts until its session times out", m.Group, len(g.Members))
	}
	return found, nil
}

// positions returns where the group is in the partitions that it leaves.
func (m *mover) positions(ctx context.Context, was commits, from []partition) (offsets, error) {
	if err := m.checkDirection(was, from); err != nil {
		return nil, err
	}
	at := offsets{}
	for _, p := range from {
		log := m.logs[p]
		if o, ok := was[p]; ok {
			if at[p] = o.At; o.At > log.To {
				return nil, refuse("group %s is at %d in %s, past its end %d: the topic was recreated or truncated", m.Group, o.At, p, log.To)
			}
			continue
		}
		has, err := m.hasRecords(ctx, log)
		if err != nil {
			return nil, err
		}
		if at[p] = log.From; has {
			return nil, refuse("group %s has no offset in %s, so its auto.offset.reset would decide; let it read that partition, or set the offset with kafka-consumer-groups.sh", m.Group, p)
		}
	}
	return at, nil
}

// checkDirection refuses offsets that are absent or stale.
func (m *mover) checkDirection(was commits, from []partition) error {
	has := map[string]bool{}
	for _, p := range slices.SortedFunc(maps.Keys(was), partition.compare) {
		has[p.topic] = true
		if o := was[p]; !slices.Contains(from, p) && o.Metadata != moved(o.At) && m.Rewind.IsZero() {
			other := "--back moves it to the raw topic"
			if m.Back {
				other = "without --back it moves to " + m.clean
			}
			return refuse("group %s has committed its own offset in %s, so it is there already, and %s. "+
				"If that offset is a mistake, remove it with kafka-consumer-groups.sh --delete-offsets --group %[1]s --topic %[4]s", m.Group, p, other, p.topic)
		}
	}
	for _, p := range from {
		switch {
		case has[p.topic]:
		case p.topic != m.clean && len(m.sources) > 1:
			return refuse("%s has the records of %s, but group %s has no offsets in %s", m.clean, strings.Join(m.sources, " and "), m.Group, p.topic)
		default:
			return refuse("group %s has no offsets in %s", m.Group, p.topic)
		}
	}
	return nil
}

// commit stores the new offsets, unless the group has run since it was read. The broker refuses
// them if the group has members.
func (m *mover) commit(ctx context.Context, was commits, from, to offsets) error {
	now, err := m.stoppedGroup(ctx)
	if err != nil {
		return err
	}
	if !maps.Equal(was, now) {
		return refuse("the offsets of group %s changed during the search; stop its consumers", m.Group)
	}
	all := maps.Clone(from)
	maps.Copy(all, to)
	var request kadm.Offsets
	for p, at := range all {
		o := kadm.Offset{Topic: p.topic, Partition: p.n, At: at, LeaderEpoch: -1}
		if m.Rewind.IsZero() {
			o.Metadata = moved(at)
		}
		request.Add(o)
	}
	if err := m.adm.CommitAllOffsets(ctx, m.Group, request); err != nil {
		return fmt.Errorf("setting the offsets of group %s, which needs Read on it and on both topics; repeat the command before you start the group: %w", m.Group, err)
	}
	return nil
}

// filterPosition is the end of the raw records whose outputs are committed.
type filterPosition struct {
	at int64
	// exact says that the filter wrote it. Otherwise it is where a filter starts that has no position.
	exact bool
}

func (m *mover) filterPositions(ctx context.Context) (map[partition]filterPosition, error) {
	found, err := m.commitsOf(ctx, m.FilterGroup)
	all := map[partition]filterPosition{}
	for _, p := range m.raws {
		o, ok := found[p]
		marker, malformed := topics.ParseMarker(o.Metadata)
		all[p] = filterPosition{max(o.At, m.logs[p].From), ok && malformed == nil && marker.Topic == m.idOf(p.topic) && marker.Offset == o.At}
	}
	return all, err
}

// awaitFilter waits until the filter has passed every record that the group has read.
// Otherwise their outputs would come after the group's new offsets.
func (m *mover) awaitFilter(ctx context.Context, group offsets) (map[partition]filterPosition, error) {
	deadline := time.Now().Add(m.Wait)
	for first := true; ; first = false {
		filter, err := m.filterPositions(ctx)
		if err != nil {
			return nil, err
		}
		behind, err := m.behind(ctx, filter, group)
		if err != nil || behind == "" {
			return filter, err
		}
		if !time.Now().Before(deadline) {
			return nil, refuse("%s; check that it runs, or raise --wait", behind)
		}
		if first || m.progressDue() {
			m.Progress("waiting: %s", behind)
		}
		if err := wait.For(ctx, filterPoll); err != nil {
			return nil, err
		}
	}
}

// behind describes the first partition in which the filter is behind the group, or returns "".
func (m *mover) behind(ctx context.Context, filter map[partition]filterPosition, group offsets) (string, error) {
	for _, p := range m.raws {
		if has, err := m.hasRecords(ctx, p.span(filter[p].at, group[p])); has || err != nil {
			return fmt.Sprintf("the filter is at %d in %s, behind the group's %d", filter[p].at, p, group[p]), err
		}
	}
	return "", nil
}
