package actions

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"dedupledger/client"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const (
	// filterPatience is how long a replay waits for the filter to commit a record.
	filterPatience = 30 * time.Second
	namedRecords   = 5
)

// judge picks the records that were NEW, corrections or released, and keeps the replay's progress.
type judge struct {
	*Service
	replay   *state.Replay
	sel      *selection
	source   replaySource
	released releases
	rejected map[topics.RecordAddress]rejections // of the current poll
	erased   state.Erasures
	to       route // without a target in a dry run
	emit     func(step) error
	batch    int

	outs     []*kgo.Record
	accounts map[string]int64 // of outs
	repeats  []repeat         // among outs
	emitted  time.Time
}

// decoded is the selected records of one poll, which ended at scanned.
type decoded struct {
	recs    []*kgo.Record
	regs    []ledger.Registration
	scanned []state.Range
}

// takeAll processes the rest of the range. It decodes each poll while PostgreSQL looks up the one before.
func (j *judge) takeAll(ctx context.Context) error {
	scanning, stop := context.WithCancel(ctx)
	polls, scanned := make(chan decoded), slices.Clone(j.replay.Ranges)
	var scanner errgroup.Group
	scanner.Go(func() error {
		defer close(polls)
		return j.scan(scanning, scanned, scanBatch, func(recs []*kgo.Record) error {
			recs, regs, err := j.decode(recs)
			if err != nil {
				return err
			}
			select {
			case polls <- decoded{recs, regs, slices.Clone(scanned)}:
				return nil
			case <-scanning.Done():
				return context.Cause(scanning)
			}
		})
	})
	var err error
	for p := range polls {
		if err = j.take(ctx, p.recs, p.regs, p.scanned); err != nil {
			break
		}
	}
	stop()
	return cmp.Or(err, scanner.Wait())
}

// take looks up the verdicts of one poll and emits its outputs.
func (j *judge) take(ctx context.Context, recs []*kgo.Record, regs []ledger.Registration, scanned []state.Range) error {
	verdicts, err := j.verdicts(ctx, recs, regs)
	if err == nil { // after the lookup, because the purge may be running
		err = j.requireUnpurged(ctx, j.replay, j.sel)
	}
	if err != nil {
		return err
	}
	if len(recs) > 0 {
		if j.rejected, err = j.source.rejectionsOf(ctx, recs); err != nil {
			return err
		}
	}
	undone, err := j.wouldUndo(ctx, recs, regs, verdicts)
	if err != nil {
		return err
	}
	var at *state.Range
	for i, rec := range recs {
		if at == nil || at.Partition != rec.Partition {
			at = &j.replay.Ranges[slices.IndexFunc(scanned, func(r state.Range) bool { return r.Partition == rec.Partition })]
		}
		at.Next = rec.Offset + 1

		c := j.newCandidate(rec, &regs[i], &verdicts[i])
		c.useStoredScopeAndKey()
		if !j.selects(c) {
			continue
		}
		if err := j.add(ctx, c, undone[i]); err != nil {
			return err
		}
		if len(j.outs) >= j.batch {
			if err := j.flush(); err != nil {
				return err
			}
		}
	}
	copy(j.replay.Ranges, scanned)
	if len(j.outs) == 0 && time.Since(j.emitted) < time.Second {
		return nil
	}
	return j.flush()
}

func (j *judge) flush() error {
	j.replay.Seq++
	st := step{recs: j.outs, accounts: j.accounts, repeats: j.repeats, after: *j.replay}
	j.repeats = nil
	st.after.Ranges = slices.Clone(st.after.Ranges)
	j.outs, j.accounts, j.emitted = nil, map[string]int64{}, time.Now()
	return j.emit(st)
}

// decode drops the records of other times and scopes. An unreadable scope may have been
// readable under earlier settings, so the ledger decides about those. Clean's records are selected by register.
func (j *judge) decode(recs []*kgo.Record) (kept []*kgo.Record, regs []ledger.Registration, err error) {
	kept, regs = recs[:0], make([]ledger.Registration, 0, len(recs))
	for _, rec := range recs {
		if !j.sel.covers(rec) {
			continue
		}
		reg, counts := j.source.register(rec)
		if !counts {
			continue
		}
		if !j.sel.fromClean && reg.TenantFlow != ledger.UnreadableScope && !j.sel.scope(reg.TenantFlow) {
			continue
		}
		if reg.Reason == topics.CodeRegistryUnavailable {
			return nil, nil, errNoSchema()
		}
		kept, regs = append(kept, rec), append(regs, reg)
	}
	return kept, regs, nil
}

// verdicts waits until the filter has committed the records. Before that a verdict can
// change, or is missing from a restored ledger.
func (j *judge) verdicts(ctx context.Context, recs []*kgo.Record, regs []ledger.Registration) ([]state.Verdict, error) {
	if len(recs) == 0 {
		return nil, nil
	}
	for end := time.Now().Add(filterPatience); ; {
		verdicts, err := j.source.lookUp(ctx, recs, regs)
		n := slices.IndexFunc(verdicts, func(v state.Verdict) bool { return v.Uncommitted })
		if err != nil || n < 0 {
			return verdicts, err
		}
		if time.Now().After(end) {
			return nil, refuse(client.CodeBehindKafka, "the filter has not committed %s yet; repeat the replay when dedup run has caught up", addressOf(recs[n]))
		}
		if err := pause(ctx, 250*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// candidate is a record of the replay's range, with what the ledger knows about it.
type candidate struct {
	rec      *kgo.Record
	reg      *ledger.Registration // as today's rules decode it
	verdict  *state.Verdict
	released []*state.Resend // including those that the consumer has rejected

	scopeToday string // stays when reg gets the stored scope
}

func (j *judge) newCandidate(rec *kgo.Record, reg *ledger.Registration, v *state.Verdict) candidate {
	return candidate{rec: rec, reg: reg, verdict: v, released: j.released.of(addressOf(rec), reg), scopeToday: reg.TenantFlow}
}

// forwarded reports whether the filter itself sent the record to clean.
func (c candidate) forwarded() bool {
	return c.verdict.Verdict == ledger.New || c.verdict.Correction
}

func (c candidate) hasVerdict() bool { return c.verdict.Verdict != 0 }

// useStoredScopeAndKey writes into reg and verdict what the record was delivered under, because
// today's rules may give it another scope or key.
func (c candidate) useStoredScopeAndKey() {
	if c.verdict.TenantFlow != "" {
		c.reg.TenantFlow = c.verdict.TenantFlow
	}
	if !c.forwarded() && len(c.released) > 0 {
		c.verdict.Key = c.released[0].Key
		if c.reg.TenantFlow == ledger.UnreadableScope {
			c.reg.TenantFlow = c.released[0].Scope
		}
	}
}

// selects reports whether the replay covers a record. It notes those of which it cannot tell.
func (j *judge) selects(c candidate) bool {
	if !j.sel.hasKey(c.reg, c.verdict.Key) || !j.selectsScope(c.rec.Topic, c.reg.TenantFlow, c.scopeToday) {
		return false
	}
	// An erasure of the owner leaves the rows of the delivered scope.
	if j.isOtherOwner(c.rec.Topic, c.reg.TenantFlow, c.scopeToday) && j.isErased(c.scopeToday, c.rec, c.verdict) {
		return false
	}
	hasOwnRow := c.forwarded() && !c.reg.IsTombstone() // an erasure would have deleted it
	if !hasOwnRow && j.isErased(c.reg.TenantFlow, c.rec, c.verdict) {
		return false
	}

	matches, known := j.sel.hasFacts(c.reg)
	mayBeInClean := c.forwarded() || len(c.released) > 0 || !c.hasVerdict()
	if !matches && !known && mayBeInClean {
		j.unjudged("the partner or type of %s is unknown, because its flow lacks the preset", c.rec)
	}
	return matches
}

// add counts a selected record, and builds an output for each of its deliveries that the consumer
// has not rejected. undone is the later version that sending it would undo, or nil.
func (j *judge) add(ctx context.Context, c candidate, undone *state.Version) error {
	rejected := j.rejected[addressOf(c.rec)]
	forwardedAndKept := c.forwarded() && !rejected.include(nil)
	keptReleases := slices.DeleteFunc(c.released, rejected.include)
	allRejected := len(rejected) > 0 && !forwardedAndKept && len(keptReleases) == 0

	switch {
	case allRejected:
		return j.addRejected(ctx, c.rec, c.reg, c.verdict, rejected[len(rejected)-1])
	case undone != nil:
		j.outdated(c.rec, undone)
		return nil
	case !c.hasVerdict() && len(keptReleases) == 0:
		j.unjudged("the ledger has no verdict for %s", c.rec)
	case forwardedAndKept && j.to.target != nil:
		out, err := j.source.output(ctx, c.rec, c.reg, c.verdict, nil)
		if err != nil {
			return err
		}
		j.send(c.reg.TenantFlow, c.rec, out)
	}
	j.count(c.verdict, forwardedAndKept)
	return j.addReleases(ctx, c.rec, c.reg, keptReleases)
}

// isErased also notes the erasure that covers a record.
func (j *judge) isErased(scope string, rec *kgo.Record, v *state.Verdict) bool {
	var firstSeen time.Time
	if j.sel.fromClean {
		firstSeen = v.FirstSeenAt
	}
	if !j.erased.Cover(scope, firstSeen, rec.Timestamp) {
		return false
	}
	if note := "records from before the erasure of " + ledger.Tenant(scope) + " were left out"; !slices.Contains(j.replay.Notes, note) {
		j.replay.Notes = append(j.replay.Notes, note)
	}
	return true
}

// count counts a record by its verdict. sent says that the replay repeats the filter's own delivery of it.
func (j *judge) count(v *state.Verdict, sent bool) {
	counts := &j.replay.Counts
	switch {
	case v.Verdict == ledger.New && sent:
		counts.New++
	case v.Correction && sent:
		counts.Drift++
		counts.Released++
	case v.Verdict == ledger.Seen:
		counts.Seen++
	case v.Verdict == ledger.Drift:
		counts.Drift++
	case v.Verdict == ledger.Invalid:
		counts.Invalid++
	}
}

func (j *judge) addReleases(ctx context.Context, rec *kgo.Record, reg *ledger.Registration, released []*state.Resend) error {
	counts := &j.replay.Counts
	for _, r := range released {
		switch out, err := j.source.output(ctx, rec, reg, nil, r); {
		case err != nil:
			return err
		case out == nil:
			j.unjudged("%s was released, but the ledger no longer has its window", rec)
		default:
			if counts.Released++; j.to.target != nil {
				j.send(reg.TenantFlow, rec, out)
			}
		}
	}
	return nil
}

func (j *judge) send(account string, raw, out *kgo.Record) {
	j.accounts[account]++
	j.to.address(out, raw.Partition)
	j.outs = append(j.outs, out)
}

func (j *judge) unjudged(note string, rec *kgo.Record) {
	if j.replay.Counts.Unjudged++; j.replay.Counts.Unjudged <= namedRecords {
		j.replay.Notes = append(j.replay.Notes, fmt.Sprintf(note, addressOf(rec)))
	}
}

// decision has the key and window of the record's row, not those of the current rules.
func decision(reg *ledger.Registration, v *state.Verdict) *topics.Decision {
	d := &topics.Decision{
		Origin: reg.Origin, Scope: v.TenantFlow, Key: v.Key, Verdict: ledger.New, PayloadSHA256: reg.PayloadSHA256,
		Entry:    ledger.Entry{FirstSeenAt: v.FirstSeenAt, ExpiresAt: v.ExpiresAt, FactID: v.VersionOf, RepeatedID: v.RepeatedID},
		Document: topics.DocumentHeaders{Facts: topics.FactsOf(reg)},
	}
	if reg.IsTombstone() && v.Key == "" {
		d.Reason = reg.Reason
	}
	if v.Correction {
		d.Verdict, d.Reason = ledger.Drift, ledger.ReasonCorrection
	}
	if len(reg.Keys) > 0 && reg.Keys[0].Key == v.Key {
		d.Aliases = reg.Keys[1:]
	}
	return d
}

func addressOf(rec *kgo.Record) topics.RecordAddress {
	return topics.RecordAddress{Topic: rec.Topic, Partition: rec.Partition, Offset: rec.Offset}
}
