package installation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
)

// original is what answers at the home's addresses. Of several, the greatest counts.
type original int

const (
	gone      original = iota
	demoted            // a standby of the cluster in which this database was promoted
	following          // a standby that has replicated this database's mark
	unknown
	working
)

func (g *Gate) findOriginal(ctx context.Context, h *Home) original {
	if len(h.Addresses) == 0 || h.outdated() { // the home has moved since this backup
		return unknown
	}
	found := gone
	for _, address := range h.Addresses {
		switch there, err := g.Remote.Home(ctx, address); {
		case errors.Is(err, ErrGone):
		case err != nil:
			g.Log.Info("cannot ask the original whether it is at work", "address", address, "error", err)
			found = max(found, unknown)
		default:
			found = max(found, h.compare(there))
		}
	}
	return found
}

func (h *Home) compare(there *Home) original {
	switch {
	case there.Ledger != h.Ledger, there.Database == h.Database && there.Server == h.Server:
		return unknown // the name leads elsewhere from here, or to this very database
	case there.Server != "":
		return working
	case h.Mark != uuid.Nil && there.Mark == h.Mark:
		return following
	case h.Promoted && there.Database == h.Database && there.Generation == h.Generation && slices.Equal(there.Addresses, h.Addresses):
		return demoted
	}
	return unknown
}

// reviewMark returns nil if a database that was marked as a copy has become the primary.
func (g *Gate) reviewMark(ctx context.Context, h *Home) error {
	switch found := g.findOriginal(ctx, h); {
	case found == following, found == demoted && h.Mark == uuid.Nil:
		return nil
	case found == working && h.Mark == uuid.Nil:
		if err := g.Store.MarkCopy(ctx, g.Addresses); err != nil {
			return err
		}
	}
	if now, err := g.Store.Home(ctx, g.Addresses); err != nil || now.Here {
		return err // another filter has lifted the mark
	}
	return h.Check()
}

// quiet is how long the group's offsets must stand still if the original cannot be at work.
const quiet = 2 * time.Second

// watch is what a waiting filter has seen of the group's offsets.
type watch struct {
	began, moved time.Time
	offsets      int64
}

// awaitOriginal returns nil once the group's members cannot be at work on another database.
// After a failover or switchover, filters that still have the old URL stay members.
func (g *Gate) awaitOriginal(ctx context.Context, h *Home, group *Group) error {
	if group.Members == 0 || h.KnownAddress {
		return nil
	}
	w, now := &g.watch, time.Now()
	if w.began.IsZero() {
		*w = watch{now, now, group.Offsets}
	} else if group.Offsets != w.offsets {
		w.moved, w.offsets = now, group.Offsets
	}
	waiting := fmt.Errorf("%w, and the group %s still has members: waiting until the original's filters have left it. "+
		"If it replaces the original, stop them. %s", ErrUndecided, g.Group, AdviceDeclare)
	if now.Sub(w.began) < quiet {
		return waiting
	}
	committed, found := w.moved.After(w.began), g.findOriginal(ctx, h)
	switch {
	case found == gone && !committed, (found == demoted || found == following) && now.Sub(w.moved) >= quiet:
		return nil
	case now.Sub(w.began) < g.Linger+quiet, h.Promoted && found != working && !committed: // it may be the new primary
		return waiting
	}
	if err := g.Store.MarkCopy(ctx, g.Addresses); err != nil {
		return err
	}
	if h, err := g.Store.Home(ctx, g.Addresses); err != nil || h.Here {
		return err // the members are this database's own
	}
	return refuse("the original's filters are running in the group %s", g.Group)
}

// succeeds reports a failover or switchover: this server was promoted, the home's server takes
// no writes, and the topics are the home's own and not a mirror's.
func (g *Gate) succeeds(ctx context.Context, h *Home) bool {
	if !h.Promoted || g.findOriginal(ctx, h) >= unknown {
		return false
	}
	same, err := g.anyExists(ctx, h.filtered())
	return err == nil && same
}

// tellOriginal makes a former home refuse work before any offset marker shows its successor.
func (g *Gate) tellOriginal(ctx context.Context, was, now *Home) {
	// A mirror of the cluster has the markers too, and a rehearsal there replaces nothing.
	if same, err := g.anyExists(ctx, was.filtered()); err != nil || !same {
		return
	}
	for _, address := range was.Addresses {
		if err := g.Remote.NoteTakeover(ctx, address, now); err != nil {
			g.Log.Info("the former database will learn of the takeover from the group's offsets", "address", address, "error", err)
		}
	}
}
