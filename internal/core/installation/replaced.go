package installation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"dedupledger/internal/base/wait"
)

// A database that was replaced still names itself as the home. So each takeover at a new
// address starts a generation, and the group's offset markers show the newest one.

// ErrReplaced refuses a former home.
var ErrReplaced = errors.New("this database was replaced: another one has taken over its ledger, and both would accept the same message. " +
	"Set postgres.url to that one. To use this one instead, stop the other's processes and run `dedup copy promote` (docs/operator/rare-cases.md#replaced)")

// outdated reports a takeover that this database did not take part in.
func (h *Home) outdated() bool { return h.Newest > h.Generation }

// Replaced reports whether this is a former home, and not a restore of one.
func (h *Home) Replaced() bool { return h.outdated() && h.Unchanged }

// Saw takes a generation from Kafka into account, without storing it.
func (h *Home) Saw(generation int64) {
	if h.Newest = max(h.Newest, generation); h.outdated() {
		h.Here, h.KnownAddress = false, false
	}
}

// noteTakeover stores a generation of Kafka's that is later than the given one.
func (g *Gate) noteTakeover(ctx context.Context, ledger uuid.UUID, ours int64) error {
	newest, err := g.Newest(ctx, ledger)
	if err != nil || newest <= ours {
		return err
	}
	return g.Store.NoteTakeover(ctx, ledger, newest)
}

// keepEvery is how soon a running process notices a restart, failover, restore or takeover.
const keepEvery = 5 * time.Second

// Record notes that an admitted process uses this database, or returns ErrReplaced. Whatever
// database of the same ledger answers at its address later is the home too.
func (g *Gate) Record(ctx context.Context, h *Home) error {
	ctx, cancel := context.WithTimeout(ctx, keepEvery)
	defer cancel()
	claim := &Claim{Ledger: h.Ledger, Cache: h.Cache, Addresses: g.Addresses, Archive: g.Archive, Generation: g.generation.Load()}
	if err := g.Store.ClaimHome(ctx, claim); err != nil {
		return err
	}
	switch now, err := g.Store.Home(ctx, g.Addresses); {
	case err != nil || now.Ledger != h.Ledger:
		return err
	case now.outdated():
		return ErrReplaced
	case now.Generation > claim.Generation: // a switchover has come back to this address
		g.generation.Store(now.Generation)
	}
	return nil
}

// Confirm is Record, and returns nil only if Kafka shows no later takeover.
func (g *Gate) Confirm(ctx context.Context, h *Home) error {
	unknown := g.noteTakeover(ctx, h.Ledger, g.generation.Load())
	if err := g.Record(ctx, h); err != nil || unknown == nil {
		return err
	}
	return fmt.Errorf("checking that no other database has taken over: %w", unknown)
}

// Keep calls Confirm until ctx ends or the database is replaced.
func (g *Gate) Keep(ctx context.Context, h *Home) (replaced bool) {
	for range wait.Ticks(ctx, keepEvery) {
		if err := g.Confirm(ctx, h); errors.Is(err, ErrReplaced) {
			return true
		} else if err != nil {
			g.Log.Debug("confirming the ledger's home failed", "error", err) // others report the outage
		}
	}
	return false
}
