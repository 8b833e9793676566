package actions

import (
	"context"
	"fmt"
	"slices"

	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

// A real change needs one review item, however often it was retried. So an item that differs from its
// delivery gets its hash under the activated rules, and the first item of each hash stands for the others.

// rehash notes the item's new hash, unless the rules give it another key or this process disagrees with them.
func (p *itemPage) rehash(held *itemCopy) {
	activated := p.rules.Decoder(held.Topic)(held.record, ledger.Origin{})
	running := p.cfg.Decoder(held.Topic)(held.record, ledger.Origin{})
	keepsKey := len(activated.Keys) > 0 && activated.Keys[0].Key == held.Key
	agrees := activated.HashMode == running.HashMode && activated.CanonicalSHA256 == running.CanonicalSHA256
	if !keepsKey || !agrees || activated.HashMode == ledger.HashRaw {
		return
	}

	document := documentOf(&activated)
	p.hashes = append(p.hashes, state.ItemHash{ItemID: held.ItemID, Mode: document.Mode, Canonical: document.Canonical})
}

// comparePairs stores the new hashes, and compares the payloads of the items that then have the same.
func (p *itemPage) comparePairs(ctx context.Context) error {
	if len(p.hashes) == 0 {
		return nil
	}
	pairs, err := p.Store.RehashItems(ctx, p.activated.RulesAt, p.hashes)
	if err != nil {
		return err
	}

	for i := range pairs {
		pair := &pairs[i]
		pair.Equal, err = p.isEqualPair(ctx, pair)
		if err == nil || unreadable(err) && ctx.Err() == nil {
			p.pairs = append(p.pairs, *pair)
			continue
		}

		// Without a result, they are compared again.
		p.failure = fmt.Errorf("%s/%d/%d: %w", pair.Later.Topic, pair.Later.Partition, pair.Later.Offset, err)
		p.results = slices.DeleteFunc(p.results, func(r state.ItemResult) bool { return r.Offset == pair.First.Offset || r.Offset == pair.Later.Offset })
	}
	return nil
}

// isEqualPair compares the later item as if the first one had been delivered.
func (p *itemPage) isEqualPair(ctx context.Context, pair *state.ItemPair) (bool, error) {
	first, err := p.readItem(ctx, &pair.First)
	if err != nil {
		return false, err
	}
	record, err := p.readItem(ctx, &pair.Later)
	if err != nil {
		return false, err
	}

	later := pair.Later
	later.Last = &state.LastDelivery{Topic: pair.First.Topic}
	held := &itemCopy{OpenItem: &later, record: record}
	equal, err := p.hashesAlike(held, first)
	return equal && p.keepsAccounts(ctx, held, first), err
}
