package processor

import (
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/changes"
	"dedupledger/ledger"
)

// keepOrder applies changes.Order to a batch. Its lookups need no lock, because the copies of a
// change share a partition.
func (cs *changeStreams) keepOrder(ctx context.Context, b *batch) error {
	items, regs := cs.inOrder(b)
	if len(items) == 0 {
		return nil
	}
	repeats, err := cs.findRepeats(ctx, regs)
	if err != nil {
		return err
	}
	for i := 0; i < len(items) && err == nil; i++ {
		it := items[i]
		json := func(rec *kgo.Record) []byte {
			value, failed := cs.cfg.Decoder.JSON(ctx, it.decoded.Route, rec, schemaWait)
			err = errors.Join(err, failed)
			return value
		}
		it.part.order.Add(it.rec, it.reg, repeats[i], json)
	}
	for p := range b.ends() {
		p.order.Detach()
	}
	return err
}

func (cs *changeStreams) inOrder(b *batch) (items []*item, regs []ledger.Registration) {
	for i := range b.items {
		if it := &b.items[i]; it.part.changes != nil && cs.cfg.Ledger.Previous != nil && changes.InOrder(it.rec, it.reg) {
			items, regs = append(items, it), append(regs, *it.reg)
		}
	}
	return items, regs
}

// findRepeats marks the changes whose key a record with other bytes has, in the ledger or before them.
func (cs *changeStreams) findRepeats(ctx context.Context, regs []ledger.Registration) ([]bool, error) {
	known, err := cs.cfg.Ledger.Previous.SamePayload(ctx, ledger.LookupsOf(regs))
	if err != nil {
		return nil, err
	}
	repeats, stored := make([]bool, len(regs)), make([]ledger.Registration, len(known))
	for n, i := range known {
		repeats[i], stored[n] = true, regs[i]
	}
	firsts := make(map[ledger.Key]*ledger.Registration, len(regs))
	for i := range regs {
		switch r, first := &regs[i], firsts[regs[i].Keys[0]]; {
		case repeats[i]:
		case first == nil, r.RecordClock && r.RecordTime.Sub(first.RecordTime).Abs() >= r.Keys[0].Window:
			firsts[r.Keys[0]] = r
		default:
			repeats[i] = first.PayloadSHA256 != r.PayloadSHA256
		}
	}
	same, err := cs.sameBytes(ctx, stored)
	for _, n := range same {
		repeats[known[n]] = false
	}
	return repeats, err
}

// sameBytes returns, in order, the indexes of the registrations whose key is live with their bytes.
func (cs *changeStreams) sameBytes(ctx context.Context, regs []ledger.Registration) ([]int, error) {
	if len(regs) == 0 {
		return nil, nil
	}
	for i := range regs {
		regs[i].HashMode = ledger.HashRaw
	}
	found, err := cs.cfg.Ledger.Previous.SamePayload(ctx, ledger.LookupsOf(regs))
	slices.Sort(found)
	return found, err
}

// restoreOrder tells a partition's Order which of its earlier records have passed.
func (cs *changeStreams) restoreOrder(ctx context.Context, b *batch) error {
	items, regs := cs.inOrder(b)
	both := make([]ledger.Registration, 0, 2*len(regs))
	for i, it := range items {
		regs[i].Keys = []ledger.Key{changes.KeyAgain(it.rec, it.reg)}
		both = append(both, *it.reg, regs[i])
	}
	found, err := cs.sameBytes(ctx, both)
	for _, n := range found {
		it := items[n/2]
		it.part.order.Passed(it.rec, it.reg, n%2 == 1)
	}
	return err
}
