package monitor

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"dedupledger/internal/core/acl"
)

// NewTopics tells raw topics that were never filtered from those in use. Anyone who may create
// a topic can make one that matches topics.raw, so its faults must not stop or unready a filter.
type NewTopics struct {
	Filtered func(context.Context) ([]string, error)
	Interval time.Duration

	filtered atomic.Pointer[[]string]
}

// Refresh reads the filtered topics. After an error, the last list stays.
func (n *NewTopics) Refresh(ctx context.Context) {
	if names, err := n.Filtered(ctx); err == nil {
		n.filtered.Store(&names)
	}
}

// Run refreshes until ctx ends.
func (n *NewTopics) Run(ctx context.Context) { poll(ctx, n.Interval, func() { n.Refresh(ctx) }) }

// IsNew reports whether other topics have been filtered, but not this one. So the faults of a
// first installation all count.
func (n *NewTopics) IsNew(raw string) bool {
	names := n.filtered.Load()
	return names != nil && len(*names) > 0 && !slices.Contains(*names, raw)
}

// onlyForNewTopics reports whether no filtered topic needs the ACL.
func (r *ACLChecker) onlyForNewTopics(x acl.Entry) bool {
	if x.Resource != acl.Topic || r.IsNew == nil {
		return false
	}
	needed := false
	for raw := range r.raw {
		outputs, _ := r.router.Outputs(raw) // reported when the topic is assigned
		if raw == x.Name.Text || r.router.Intake(raw) == x.Name.Text || slices.Contains(outputs, x.Name.Text) {
			if !r.IsNew(raw) {
				return false
			}
			needed = true
		}
	}
	return needed
}

// OnlyNewTopicsLackACLs reports whether the last check found no other ACL missing.
func (r *ACLChecker) OnlyNewTopicsLackACLs() bool { return r.onlyNew.Load() }
