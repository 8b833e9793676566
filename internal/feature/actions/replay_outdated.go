package actions

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// wouldUndo returns, by the index of a record, the later version that sending it would undo. A
// consumer processes a record with a new dedup-id again, so the last version must follow it.
func (j *judge) wouldUndo(ctx context.Context, recs []*kgo.Record, regs []ledger.Registration, verdicts []state.Verdict) (map[int]*state.Version, error) {
	undone := map[int]*state.Version{}
	if s := &j.replay.Selection; !s.NewID || s.Again || j.cfg.Router.Kind(j.sel.to) != topics.KindClean {
		return undone, nil
	}
	var indexes []int
	var asked []state.Delivered
	for i, rec := range recs {
		if has, _ := j.sel.hasFacts(&regs[i]); !has {
			continue
		}
		if d, is := j.delivered(rec, &regs[i], &verdicts[i]); is {
			indexes, asked = append(indexes, i), append(asked, d)
		}
	}
	if len(asked) == 0 {
		return undone, nil
	}
	versions, err := j.cfg.Store.LastVersions(ctx, asked)
	for n, last := range versions {
		i := indexes[n]
		if last == nil || last.SHA256 == hex.EncodeToString(regs[i].PayloadSHA256[:]) {
			continue
		}
		follows, err := j.source.sendsAfter(ctx, last, recs[i])
		if err != nil {
			return nil, err
		}
		if !follows {
			undone[i] = last
		}
	}
	return undone, err
}

// delivered names the row of a record that went to clean.
func (j *judge) delivered(rec *kgo.Record, reg *ledger.Registration, v *state.Verdict) (d state.Delivered, is bool) {
	if v.Verdict == ledger.New || v.Correction {
		d = state.Delivered{Scope: v.TenantFlow, Keys: []string{v.Key}, FirstSeenAt: v.FirstSeenAt}
		if len(reg.Keys) > 0 && ledger.Tenant(reg.Keys[0].Scope) == ledger.Tenant(v.TenantFlow) { // else its tenants were separated
			d.Scope = reg.Keys[0].Scope
		}
		return d, v.Key != ""
	}
	released := j.released.of(addressOf(rec), reg)
	if len(released) == 0 {
		return d, false
	}
	r := released[0]
	if r.VersionOf == uuid.Nil && !r.RegisteredAt.IsZero() && r.Document != nil { // another document, with rows of its own
		return state.Delivered{Scope: r.Document.Scope, Keys: r.Document.Keys, FirstSeenAt: r.RegisteredAt}, true
	}
	return state.Delivered{Scope: r.Scope, Keys: []string{cmp.Or(r.RowKey, r.Key)}, FirstSeenAt: r.FirstSeenAt}, true
}

func (j *judge) outdated(rec *kgo.Record, later *state.Version) {
	if j.replay.Counts.Outdated++; j.replay.Counts.Outdated <= namedRecords {
		j.replay.Notes = append(j.replay.Notes, fmt.Sprintf("%s is left out, because it would undo the later version %s", addressOf(rec), topics.RecordAddress(later.Raw)))
	}
}
