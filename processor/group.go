package processor

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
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
