package processor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// observed wraps a balancer to capture each full assignment. The callbacks report
// only differences and can miss one (see onRevoked).
type observed struct {
	kgo.GroupBalancer
	c *client
}

// ParseSyncAssignment is called for each SyncGroup response.
func (o observed) ParseSyncAssignment(b []byte) (map[string][]int32, error) {
	m, err := o.GroupBalancer.ParseSyncAssignment(b)
	if err != nil {
		return nil, fmt.Errorf("reading the group's assignment: %w", err)
	}
	all := make(map[topicPartition]bool)
	for topic, ps := range m {
		for _, p := range ps {
			all[topicPartition{topic, p}] = true
		}
	}
	o.c.mu.Lock()
	defer o.c.mu.Unlock()
	o.c.synced = all
	return m, nil
}

// onAssigned pauses new partitions until the session has resolved their start
// offsets. It runs after every rebalance, even if nothing was added.
func (c *client) onAssigned(_ context.Context, cl *kgo.Client, added map[string][]int32) {
	cl.PauseFetchPartitions(added)
	c.at("told of partitions")
	c.mu.Lock()
	defer c.mu.Unlock()
	c.joined = true
	if c.synced != nil {
		for w := range c.mine {
			if !c.synced[w] {
				c.note(w, false) // revoked without a callback
			}
		}
	}
	c.append(added, true)
}

// onRevoked cancels the in-flight batch if any partition is revoked.
//
// GroupTransactSession skips this callback for a second revoke before the next
// End, so correctness relies on the fencing token instead. onAssigned catches up
// on missed revokes. Without that, two sessions would keep overwriting each
// other's tokens and neither would progress.
func (c *client) onRevoked(_ context.Context, _ *kgo.Client, gone map[string][]int32) {
	if len(gone) > 0 {
		c.at("told of a revoke")
		c.lose(gone)
	}
}

// onLost handles a lost membership. The next End aborts even if no partition was
// assigned.
func (c *client) onLost(_ context.Context, _ *kgo.Client, gone map[string][]int32) {
	c.at("told of a loss")
	c.lose(gone)
}

func (c *client) lose(gone map[string][]int32) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.append(gone, false)
	c.dirty = true
	if c.cancel != nil {
		c.cancel()
	}
}

func (c *client) append(m map[string][]int32, gained bool) {
	for topic, ps := range m {
		for _, p := range ps {
			c.note(topicPartition{topic, p}, gained)
		}
	}
}

// note is called with the mutex held.
func (c *client) note(w topicPartition, gained bool) {
	c.events = append(c.events, event{w, gained})
	if !gained {
		delete(c.mine, w)
		return
	}
	if c.mine == nil {
		c.mine = make(map[topicPartition]bool)
	}
	c.mine[w] = true
}

// take drains the events queued by the callbacks.
func (c *client) take() (events []event, dirty, joined bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	events, dirty, joined = c.events, c.dirty, c.joined
	c.events, c.dirty = nil, false
	return events, dirty, joined
}

func (c *client) hasEvents() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.events) > 0 || c.dirty
}

// during returns a context for one batch, which a revoke cancels.
func (c *client) during(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancel = cancel
	if c.dirty {
		cancel()
	}
	return ctx, cancel
}

const leaveTimeout = 5 * time.Second

// leaves reports whether this shutdown should remove the static members from the
// group. It does not if another process now has the slot.
func (p *Processor) leaves(stop context.Context) bool {
	if !p.cfg.Static || errors.Is(context.Cause(stop), errMoved) {
		return false
	}
	select {
	case <-p.cfg.Leaving:
		return true
	default:
		return false
	}
}

// leaveGroup removes a static member so that its partitions move at once. On
// failure they move after the session timeout.
func (p *Processor) leaveGroup(ctx context.Context, c *client, i int) {
	ctx, cancel := context.WithTimeoutCause(ctx, leaveTimeout, errors.New("Kafka did not respond within "+leaveTimeout.String()))
	defer cancel()
	id := p.transactionalID(i)
	p.at("group to be left")
	if err := c.leave(ctx, p.cfg.Group, id); err != nil {
		p.cfg.Log.Warn("leaving the group failed: the partitions move after the session timeout", "session", i, "instance", id, "error", err)
		return
	}
	p.at("group left")
	p.cfg.Log.Info("left the group", "session", i, "instance", id)
}

// leave sends the LeaveGroup request that franz-go omits for static members. It
// stops heartbeats first, or the client would rejoin. The request includes the
// member ID (KIP-345), so it cannot evict a newer process with the same instance
// ID.
func (c *client) leave(ctx context.Context, group, instance string) error {
	cl := c.gts.Client()
	member, _ := cl.GroupMetadata()
	c.gts.AllowRebalance()
	if err := cl.LeaveGroupContext(ctx); err != nil {
		return fmt.Errorf("ending the membership: %w", err)
	}
	if member == "" {
		return nil // never joined
	}
	return c.removeMember(ctx, group, kmsg.LeaveGroupRequestMember{MemberID: member, InstanceID: &instance, Reason: new("permanent shutdown")})
}

func (c *client) removeMember(ctx context.Context, group string, m kmsg.LeaveGroupRequestMember) error {
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group, req.MemberID, req.Members = group, m.MemberID, []kmsg.LeaveGroupRequestMember{m}
	resp, err := req.RequestWith(ctx, c.gts.Client())
	if err != nil {
		return fmt.Errorf("leaving the group: %w", err)
	}
	err = kerr.ErrorForCode(resp.ErrorCode)
	for _, m := range resp.Members {
		err = errors.Join(err, kerr.ErrorForCode(m.ErrorCode))
	}
	if errors.Is(err, kerr.UnknownMemberID) {
		return nil // already removed
	}
	return err
}

// onOffsetsFetched notes the assigned partitions whose offsets the client could not fetch.
func (c *client) onOffsetsFetched(_ context.Context, _ *kgo.Client, resp *kmsg.OffsetFetchResponse) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			w := topicPartition{t.Topic, p.Partition}
			if c.dropped[w] = kerr.ErrorForCode(p.ErrorCode); p.ErrorCode == 0 {
				delete(c.dropped, w)
			}
		}
	}
	return nil
}

// heartbeat checks this member and generation with the coordinator. A rebalance in
// progress is not an error: members keep their partitions until it completes.
func (c *client) heartbeat(ctx context.Context, group string) error {
	req := kmsg.NewPtrHeartbeatRequest()
	req.Group = group
	req.MemberID, req.Generation = c.gts.Client().GroupMetadata()
	req.InstanceID = c.instance
	resp, err := req.RequestWith(ctx, c.gts.Client())
	if err != nil {
		return fmt.Errorf("sending a heartbeat: %w", err)
	}
	if err := kerr.ErrorForCode(resp.ErrorCode); !errors.Is(err, kerr.RebalanceInProgress) {
		return err
	}
	return nil
}

// has reports whether all the partitions are still assigned to the client.
func (c *client) has(ps []*part) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range ps {
		if !c.mine[p.topicPartition] {
			return false
		}
	}
	return true
}
