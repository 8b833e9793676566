package ledger

import (
	"context"
	"errors"
	"fmt"
)

// Reopening is an operator's request to end a key's window, so that its next copy is NEW.
type Reopening struct {
	Key           Key
	Actor, Reason string
	DryRun        bool
	Reserved      bool // as in Withdrawal
}

// Reopened is the result of a Reopening. Repeating it returns the same result.
type Reopened struct {
	Action int64   // in dedup_action; 0 if a dry run found the window open
	Rows   []Entry // the primary key's row, then those of its aliases
}

// Errors of a Reopener, besides ErrNotFound.
var (
	// ErrUncommitted means that the first record may still be redelivered, which would
	// register its key again.
	ErrUncommitted = errors.New("the filter has not committed the key's first record yet")
	// ErrReopenedBefore keeps a late retry from ending the next window too.
	ErrReopenedBefore = errors.New("the key was already reopened for this reason, and a new copy has been accepted since")
)

// Reopener closes a key's live row and those of its aliases.
type Reopener interface {
	Reopen(ctx context.Context, r *Reopening) (*Reopened, error)
}

// Reopen reopens a key in store and invalidates its cache entries. It fails if the cache
// may still answer SEEN; a retry then repeats the invalidation.
func (h *HotCaller) Reopen(ctx context.Context, store Reopener, r *Reopening) (*Reopened, error) {
	if h.cfg.Drain != nil && r.Reserved {
		blind, err := h.drainKey(ctx, r.Key)
		if err != nil {
			return nil, err
		}
		if blind {
			return nil, fmt.Errorf("reopening: %w: Redis did not respond, and the row may be queued there", ErrUnavailable)
		}
	}
	if h.cfg.Duplicates != nil {
		_ = h.cfg.Duplicates.Before(ctx, []Key{r.Key}) // as in Withdraw
	}
	done, err := store.Reopen(ctx, r)
	if err != nil || r.DryRun {
		return done, err
	}
	for i := range done.Rows {
		if err := h.Invalidate(ctx, &done.Rows[i]); err != nil {
			return nil, err
		}
	}
	return done, nil
}

// Invalidate writes a row's tombstone. It fails if the cache may still answer SEEN.
func (h *HotCaller) Invalidate(ctx context.Context, row *Entry) error {
	// Only API entries decide verdicts. Others mislead a lookup until the retry succeeds.
	if err := h.invalidate(ctx, row); row.Origin.Ingress == IngressAPI || h.cfg.Tombs == nil {
		return err
	}
	return nil
}
