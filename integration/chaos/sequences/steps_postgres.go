package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"

	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
)

// useVersion1 gives an unused ledger the key rules that release 0.1.0 would have stored.
func (r *run) useVersion1(ctx context.Context, _ step) error {
	if r.model.preset || r.commands > 0 || len(r.model.positions) > 0 || r.backup != "" {
		return nil
	}
	cfg, _, err := config.Load(r.configFile(), nil)
	if err != nil {
		return err
	}
	set, err := cfg.Rules()
	if err != nil {
		return err
	}
	rules := set.At(msgkey.Version1).KeyRules(cfg.InputKeyRules()...)
	text, err := json.Marshal(rules)
	if err != nil {
		return err
	}
	r.model.version1 = true
	return r.exec(ctx, `update dedup_meta set fingerprint = $1, rules = $2::jsonb, rules_at = now()`, rules.Fingerprint(), string(text))
}

// dropReceipts keeps new positions from getting receipts, as if the operator topic were missing.
func (r *run) dropReceipts(ctx context.Context, _ step) error {
	return execAt(ctx, r.database.OwnerURL, `create or replace function discard() returns trigger language plpgsql as 'begin return null; end';
		create or replace trigger discard before insert on dedup_decision
		for each row when (new.kind = 'position.open') execute function discard()`)
}

// backUp lets a running filter store its last commit first, unless the variant is "busy".
func (r *run) backUp(ctx context.Context, s step) (err error) {
	if r.filter != nil && s.variant == "" {
		err := until(ctx, func() (stored bool, err error) {
			if err = r.connect(ctx); err == nil {
				err = r.db.QueryRow(ctx, `select bool_and(w_offset = d_offset) from dedup_position where topic_id::text = any($1)`, r.kafka.rawIDs()).Scan(&stored)
			}
			return stored, err
		})
		if err != nil {
			return fmt.Errorf("waiting for the committed offsets: %w", err)
		}
	}
	if err := os.RemoveAll(r.backup); err != nil {
		return err
	}
	held, err := r.heldInLedger(ctx)
	if err != nil {
		return err
	}
	r.model.custody.savedHeld = held
	r.model.backUp()
	r.backupTimeline = r.timeline
	r.backup, err = r.copyData(ctx)
	return err
}

// restore stops the filter first, as the runbook says, unless the variant is "running". A
// running filter never returns to an older timeline.
func (r *run) restore(ctx context.Context, s step) error {
	if r.backup == "" {
		return nil
	}
	if s.variant == "" || r.backupTimeline != r.timeline {
		if err := r.stop(ctx); err != nil {
			return err
		}
	}
	r.disconnect(ctx)
	r.model.restore()
	r.timeline, r.gaps, r.restored = r.backupTimeline, map[gap]bool{}, true
	if err := r.postgres.RestoreData(ctx, r.backup); err != nil {
		return err
	}
	return r.reconnect(ctx)
}

// promote starts a new timeline. A lagging standby has only what the backup has.
func (r *run) promote(ctx context.Context, s step) error {
	if s.variant == "lagging" {
		if err := r.restore(ctx, step{}); err != nil {
			return err
		}
	}
	r.disconnect(ctx)
	r.timeline++
	if err := r.postgres.Demote(ctx); err != nil {
		return err
	}
	if err := r.postgres.Promote(ctx); err != nil {
		return err
	}
	return r.reconnect(ctx)
}

// reconnect waits until a running filter has noticed the other server and recovered.
func (r *run) reconnect(ctx context.Context) error {
	if r.filter == nil {
		return nil
	}
	r.inSync, r.doubtful = false, true
	return r.settle(ctx)
}
