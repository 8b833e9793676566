package processor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

// ErrReplaced means that another process uses this slot, and so the same
// transactional IDs and static members.
var ErrReplaced = errors.New("another process has the same processor.slot and has fenced this one; give each process its own slot")

// How long and how often a fenced session checks for a replacement.
const (
	replacedWait = 5 * time.Second
	replacedTick = 100 * time.Millisecond
)

// maybeFenced reports whether the transaction timed out (KIP-588) or a newer
// process took the transactional ID. A commit that races with that process's abort
// gets INVALID_TXN_STATE.
func maybeFenced(err error) bool {
	return errors.Is(err, kerr.ProducerFenced) || errors.Is(err, kerr.InvalidProducerEpoch) ||
		errors.Is(err, kerr.InvalidTxnState) || errors.Is(err, kerr.InvalidProducerIDMapping)
}

// orReplaced returns ErrReplaced if another process fenced this one. Rebuilding
// would fence that process in turn, and the two would evict each other's members
// until both exit.
func (c *client) orReplaced(ctx context.Context, group, instance string, static bool, err error) error {
	if errors.Is(err, kerr.FencedInstanceID) {
		return fmt.Errorf("%w: %w", ErrReplaced, err)
	}
	if !static || !maybeFenced(err) {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, replacedWait)
	defer cancel()
	t := time.NewTicker(replacedTick)
	defer t.Stop()
	for seen := 0; seen < 2; { // twice, because our own join may be in flight
		select {
		case <-ctx.Done():
			return err
		case <-t.C:
		}
		if c.otherMember(ctx, group, instance) {
			seen++
		} else {
			seen = 0
		}
	}
	return fmt.Errorf("%w: %w", ErrReplaced, err)
}

// otherMember reports whether another member has our instance ID.
func (c *client) otherMember(ctx context.Context, group, instance string) bool {
	ours, _ := c.gts.Client().GroupMetadata()
	groups, err := c.adm.DescribeGroups(ctx, group)
	if err != nil || ours == "" {
		return false
	}
	for _, m := range groups[group].Members {
		if m.InstanceID != nil && *m.InstanceID == instance {
			return m.MemberID != ours
		}
	}
	return false
}
