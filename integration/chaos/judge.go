package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/integration/invariants"
)

// verdict of a campaign.
type verdict struct {
	records, gone, unread   int
	byStatus                map[string]int
	lost, doubled, wrong    int
	witnesses               int64
	gaps, open, overlapping int
	replaced                int // of overlapping: recovery closed one of the rows
	faults                  []error
}

const shownFaults = 30

// judge reads everything back and holds it against the laws.
func (c *campaign) judge(ctx context.Context) error {
	c.say("judging")
	o, err := c.observe(ctx)
	if err != nil {
		return err
	}
	v := &verdict{records: len(o.Sent), gone: len(o.Gone) - c.unread, unread: c.unread, byStatus: map[string]int{}}
	for _, out := range o.Outputs {
		v.byStatus[out.Status()]++
	}
	v.blame(c.unsettled)
	c.lawOne(o, v)
	c.lawTwo(o, v)
	for _, law := range []func(*invariants.Observation) []error{
		invariants.NothingLost, invariants.Verdicts, invariants.Repeats, invariants.OrderKept, invariants.Untouched, invariants.OurHeaders, invariants.PositionsClose,
		invariants.ActionsOnce,
	} {
		v.blame(law(o))
	}
	if c.losses == 0 {
		v.blame(invariants.HoursClose(o))
	} else {
		v.blame(invariants.HoursSum(o, isShort))
	}
	v.blame(c.meter.faults())
	if err := c.askDatabase(ctx, v); err != nil {
		return err
	}
	if err := c.askTransactions(ctx, v); err != nil {
		return err
	}
	c.report(v)
	c.evidence(ctx, o, v.faults)
	return v.err()
}

func isShort(scope string) bool { return strings.HasSuffix(scope, ":short") }

func (v *verdict) blame(faults []error) {
	v.wrong += len(faults)
	v.faults = append(v.faults, faults...)
}

func (v *verdict) err() error {
	if len(v.faults) == 0 {
		return nil
	}
	shown := v.faults
	if n := len(shown); n > shownFaults {
		shown = append(shown[:shownFaults:shownFaults], fmt.Errorf("and %d more", n-shownFaults))
	}
	return errors.Join(shown...)
}

// lawOne counts what it finds as lost or doubled.
func (c *campaign) lawOne(o *invariants.Observation, v *verdict) {
	found := map[invariants.Place]int{}
	for _, out := range o.Outputs {
		found[out.Origin]++
	}
	for p := range o.Sent {
		switch n := found[p]; {
		case n == 0 && !o.Gone[p]:
			v.lost++
		case n > 1:
			v.doubled++
		}
	}
	v.faults = append(v.faults, invariants.LawOne(o)...)
}

// lawTwo also holds across raw partitions after PostgreSQL has lost commits, with or without Redis.
func (c *campaign) lawTwo(o *invariants.Observation, v *verdict) {
	faults := invariants.LawTwo(o)
	v.doubled += len(faults)
	v.faults = append(v.faults, faults...)
}

// askDatabase looks for what only the ledger's tables tell: rows of one key that
// live at once, gaps, and what Redis remembered.
func (c *campaign) askDatabase(ctx context.Context, v *verdict) error {
	db, err := c.s.asAdmin(ctx)
	if err != nil {
		return err
	}
	defer db.Close(context.WithoutCancel(ctx))
	if err := c.judgeOverlaps(ctx, db, v); err != nil {
		return err
	}
	for _, q := range []struct {
		sql string
		to  any
	}{
		{`select count(*) from dedup_gap join dedup_position using (topic_id, partition) where kind = 'no_output' and not intake`, &v.gaps},
		{`select witness_kafka from dedup_meta`, &v.witnesses},
	} {
		if err := db.QueryRow(ctx, q.sql).Scan(q.to); err != nil {
			return fmt.Errorf("asking the ledger: %w", err)
		}
	}
	if v.gaps > 0 && c.losses == 0 {
		v.faults = append(v.faults, fmt.Errorf("%d ranges without an output that no gap explains", v.gaps))
	}
	return nil
}

const overlapsSQL = `
select count(*), count(*) filter (where 'learned' in (a.closed_by, b.closed_by)),
       count(*) filter (where a.closed_at is null and b.closed_at is null and least(a.expires_at, b.expires_at) > now())
from dedup_ledger a join dedup_ledger b on a.h = b.h and a.scope = b.scope and a.key = b.key
 and (a.first_seen_at, a.origin_topic, a.origin_partition, a.origin_offset) < (b.first_seen_at, b.origin_topic, b.origin_partition, b.origin_offset)
 and b.first_seen_at < least(a.expires_at, a.closed_at) and b.first_seen_at < least(b.expires_at, b.closed_at)`

// judgeOverlaps counts pairs of rows of one key whose times overlap. After lost commits, recovery
// restores a row beside one that was inserted meanwhile. It must close that one, unless a window
// has ended.
func (c *campaign) judgeOverlaps(ctx context.Context, db *pgx.Conn, v *verdict) error {
	var live int
	if err := db.QueryRow(ctx, overlapsSQL).Scan(&v.overlapping, &v.replaced, &live); err != nil {
		return fmt.Errorf("asking the ledger: %w", err)
	}
	if live > 0 || v.overlapping > 0 && c.losses == 0 {
		v.faults = append(v.faults, fmt.Errorf("%d pairs of rows of one key overlap; %d are still live", v.overlapping, live))
	}
	return nil
}

// askTransactions: nobody may have one open after a clean stop.
func (c *campaign) askTransactions(ctx context.Context, v *verdict) error {
	all, err := c.s.admin.ListTransactions(ctx, nil, []string{"Ongoing", "PrepareCommit", "PrepareAbort"})
	if err != nil {
		return fmt.Errorf("asking for open transactions: %w", err)
	}
	all.Each(func(t kadm.ListedTransaction) {
		v.open++
		v.faults = append(v.faults, fmt.Errorf("transaction %s is %s", t.TxnID, t.State))
	})
	return nil
}
