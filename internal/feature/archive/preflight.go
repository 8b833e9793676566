package archive

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/feature/archive/store"
)

// preflight checks that the archive can be trusted with the only copy of more rows.
func (v *inventory) preflight(ctx context.Context, dryRun bool) error {
	if err := v.checkChain(ctx, v.chain, true, !dryRun); err != nil {
		return err
	}
	if err := v.checkFiles(ctx); err != nil {
		return err
	}
	bucket, ok := v.Store.(*store.S3)
	if !ok {
		return nil
	}
	var err error
	if v.rules, err = bucket.Rules(ctx); err != nil && !store.Unreadable(err) { // each object also reports its expiry
		return err
	}
	if dryRun {
		return nil
	}
	return bucket.ProbeConditionalPut(ctx)
}

// checkChain compares manifests with the catalog's hashes. With lasting, none may be due
// to expire. With lock, it adds the Object Lock that they lack.
func (v *inventory) checkChain(ctx context.Context, c chain, lasting, lock bool) error {
	return v.each(ctx, "checking manifests", len(c), func(ctx context.Context, i int) error {
		m, name := c[i], manifestName(c[i].Sequence)
		if v.lost(m.Sequence) {
			return nil
		}
		data, h, err := v.Store.Read(ctx, name)
		if err == nil && hashOf(data) != m.sha256 {
			err = fmt.Errorf("%s: %w", name, errChanged)
		}
		if gone(err) {
			return fmt.Errorf("%w; %s", err, adviceOnLoss)
		}
		if err == nil && lasting {
			err = checkExpiry(name, h, time.Time{})
		}
		if mode, until := v.promisedLock(m, true); err == nil && lock && !h.Covers(mode, until) {
			var stored manifest // the catalog also has a retention for manifests that record none
			if err = json.Unmarshal(data, &stored); err == nil {
				mode, until = v.promisedLock(&stored, true)
				_, err = retain(ctx, v.Store, name, h, mode, until)
			}
		}
		return err
	})
}

// checkFiles requires each file of the dropped months, with its size. It lists the store,
// which takes one request per 1,000 objects, and keeps 8 bytes of each.
func (v *inventory) checkFiles(ctx context.Context) error {
	var sequences []int
	for _, m := range v.chain.parts("", stateArchived) {
		if time.Now().Before(v.keepUntil(m)) {
			sequences = append(sequences, m.Sequence)
		}
	}
	if len(sequences) == 0 {
		return nil
	}
	type object struct {
		name string
		size int64
	}
	var stored []uint64
	seed, advance := maphash.MakeSeed(), v.step("checking earlier files", 0)
	err := v.Store.Walk(ctx, DataPrefix, func(name string, size int64) {
		stored = append(stored, maphash.Comparable(seed, object{name, size}))
		advance(1)
	})
	if err != nil {
		return err
	}
	slices.Sort(stored)
	rows, _ := v.Conn.Query(ctx, entriesSQL+"f.kind <> 'index' and f.sequence = any($1)", sequences) // ForEachRow returns the error
	var e entry
	_, err = pgx.ForEachRow(rows, e.fields(), func() error {
		if _, ok := slices.BinarySearch(stored, maphash.Comparable(seed, object{e.name(e.Month), e.Bytes})); !ok {
			return fmt.Errorf("%s is missing or has the wrong size: see `dedup archive verify`; %s", e.name(e.Month), adviceOnLoss)
		}
		return nil
	})
	return err
}

// checkRules refuses a month that the bucket's lifecycle would not keep.
func (v *inventory) checkRules(m Month) error {
	until := RetainUntil(m, v.Retention)
	for _, r := range v.rules {
		if BreaksArchive(r) {
			return fmt.Errorf("lifecycle rule %q makes manifests or indexes unreadable: limit it to the %s folders", r.ID, DataPrefix)
		}
		if DeletesWithin(r, time.Until(until)) {
			return fmt.Errorf("lifecycle rule %q deletes files after %s, but archive.keep lasts until %s", r.ID, setting.FormatDuration(r.Expires), until.Format(time.DateOnly))
		}
	}
	return nil
}
