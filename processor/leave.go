package processor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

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
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group, req.MemberID = group, member
	m := kmsg.NewLeaveGroupRequestMember()
	m.MemberID, m.InstanceID, m.Reason = member, &instance, new("permanent shutdown")
	req.Members = append(req.Members, m)
	resp, err := req.RequestWith(ctx, cl)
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
