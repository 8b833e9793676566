package processor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/core/consumergroup"
)

// Slots assigns each process of a group a number, guarded by a lock. While
// PostgreSQL is unavailable both methods wait until ctx ends.
type Slots interface {
	// Hold confirms the current slot, or takes a free one if its lock was lost. lost
	// is closed when ownership becomes uncertain.
	Hold(ctx context.Context) (slot int, lost <-chan struct{}, err error)
	// Yield exchanges the slot for another that is free.
	Yield(ctx context.Context) (slot int, err error)
}

// errMoved means that the slot changed and the sessions must be reopened.
var errMoved = errors.New("processor: the slot changed")

// underSlot runs the sessions until the slot changes.
//
// A process can lose its lock unawares, so two processes may use one slot. No
// invariant depends on the lock. It only stops them from fencing each other
// forever:
//
//	A holds slot 0, and its connection dies unnoticed.
//	PostgreSQL releases the lock.
//	B takes slot 0 and its transactional IDs, so A cannot commit (KIP-98).
//	B joins with A's instance IDs and gets A's partitions (KIP-345).
//	B writes its fencing tokens, so the ledger rejects A's chunks.
//	A fails, finds its lock lost before reopening, and takes another slot.
//
// One race remains: A confirms its lock and then loses it, B opens, and A opens
// and fences B. B then yields the slot although it holds the lock, and A notices
// its loss at the next check. Yielding also handles a process with a configured
// slot number, which ignores the locks.
//
// While PostgreSQL is down, sessions keep their slot. They cannot register
// anything then.
func (p *Processor) underSlot(stop, work context.Context) error {
	if p.cfg.Slots == nil {
		return p.runSessions(stop, work)
	}
	slot, lost, err := p.cfg.Slots.Hold(stop)
	if err != nil {
		return p.slotError(stop, err)
	}
	p.slot.Store(int64(slot))
	ctx, cancel := context.WithCancelCause(stop)
	kept := make(chan error, 1)
	go func() {
		err := p.keepSlot(ctx, slot, lost)
		cancel(err)
		kept <- err
	}()
	err = p.runSessions(ctx, work)
	cancel(nil)
	moved := <-kept
	switch replaced := errors.Is(err, ErrReplaced); {
	case err != nil && !replaced:
		return err
	case stop.Err() != nil:
		return nil //nolint:nilerr // ErrReplaced does not matter during shutdown
	case moved != nil:
		return moved
	case replaced:
		return p.yieldSlot(stop, slot, err)
	}
	return nil
}

// keepSlot reacquires the lock whenever it is lost. It returns errMoved if it gets
// a different slot.
func (p *Processor) keepSlot(ctx context.Context, slot int, lost <-chan struct{}) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-lost:
		}
		now, l, err := p.cfg.Slots.Hold(ctx)
		switch {
		case err != nil:
			return p.slotError(ctx, err)
		case now != slot:
			p.cfg.Log.Warn("the slot went to another process; reopening the sessions with the next free slot", "slot", now, "was", slot)
			return errMoved
		}
		p.cfg.Log.Info("the slot lock was reacquired", "slot", slot)
		lost = l
	}
}

// yieldSlot gives the slot up to the other process that is using it.
func (p *Processor) yieldSlot(ctx context.Context, slot int, met error) error {
	now, _, err := p.cfg.Slots.Hold(ctx)
	if err == nil && now == slot {
		now, err = p.cfg.Slots.Yield(ctx)
	}
	if err != nil {
		return p.slotError(ctx, err)
	}
	p.cfg.Log.Warn("another process is using this slot; reopening the sessions with the next free slot", "slot", now, "was", slot, "error", met)
	return errMoved
}

func (p *Processor) slotError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil //nolint:nilerr // shut down while waiting for a slot
	}
	return fmt.Errorf("taking a slot: %w", err)
}

// confirmSlot checks that the process still owns its slot before a session is
// reopened.
func (p *Processor) confirmSlot(ctx context.Context) error {
	if p.cfg.Slots == nil {
		return nil
	}
	slot, _, err := p.cfg.Slots.Hold(ctx)
	switch {
	case err != nil:
		return p.slotError(ctx, err)
	case int64(slot) != p.slot.Load():
		return ErrReplaced
	}
	return nil
}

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
	g, err := consumergroup.Describe(ctx, c.adm, group)
	if err != nil || ours == "" {
		return false
	}
	for _, m := range g.Members {
		if m.InstanceID != nil && *m.InstanceID == instance {
			return m.MemberID != ours
		}
	}
	return false
}
