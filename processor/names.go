package processor

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// namesEvery limits how often an unknown topic ID triggers a metadata request.
const namesEvery = 30 * time.Second

// names maps raw topic IDs to names. Sessions share it, because a key's first
// record may be in a topic that another session or process consumes.
type names struct {
	mu      sync.RWMutex
	byID    map[ledger.TopicID]string
	missing bool // a lookup has missed since the last refresh
	asked   time.Time
}

func newNames() *names { return &names{byID: map[ledger.TopicID]string{}} }

// of returns the topic's name, or its ID as text if it is deleted or not yet
// known.
func (n *names) of(id ledger.TopicID) string {
	n.mu.RLock()
	name, ok := n.byID[id]
	n.mu.RUnlock()
	if ok {
		return name
	}
	n.mu.Lock()
	n.missing = true
	n.mu.Unlock()
	return id.String()
}

// catchUp refreshes the names after a miss, at most once per namesEvery.
func (n *names) catchUp(ctx context.Context, adm *kadm.Client, r *topics.Router) error {
	n.mu.RLock()
	due := n.missing && time.Since(n.asked) > namesEvery
	n.mu.RUnlock()
	if !due {
		return nil
	}
	return n.refresh(ctx, adm, r)
}

// refresh reads the names of all raw topics.
func (n *names) refresh(ctx context.Context, adm *kadm.Client, r *topics.Router) error {
	// WithAuthorizedOps bypasses the metadata cache, where a cached denied topic would
	// fail the listing.
	all, err := adm.ListTopics(kadm.WithAuthorizedOps(ctx))
	if err != nil {
		return fmt.Errorf("listing raw topics: %w", err)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.missing, n.asked = false, time.Now()
	for _, t := range all {
		if t.Err == nil && r.IsRaw(t.Topic) {
			n.byID[ledger.TopicID(t.ID)] = t.Topic
		}
	}
	return nil
}
