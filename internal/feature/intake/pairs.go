package intake

import (
	"bytes"
	"context"
	"crypto/sha256"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// keepPairs gives a document the files that key version 7 gave it, if it was delivered in that way:
//
//	a ZIP has 4711/change.edi and 4711/drawing.pdf, and each reaches clean as a part of its own
//	the hub moves to key version 8, and the ZIP is sent again
//	together with its drawing, the change would pass as a further version
//
// It decides for each document, so a new one in the same package gets its files.
func (p *Planner) keepPairs(ctx context.Context, f *File) error {
	keyer := rules.NewKeyer(p.Rules)
	earlier := keyer.EarlierAt(msgkey.Version7, f.scope)
	flow, known := p.Rules.Flow(f.scope.String())
	if len(earlier) == 0 || !known {
		return nil
	}

	then := *f
	then.batch = flow.CutWithPairsOfVersion7(f.in.Value, f.lookup(p.Input), func(int) bool { return true })
	today := &decode.EarlierRules{Input: p.Input, Keyer: keyer}
	asThen, err := p.knownAsThen(ctx, &then, f.batch, append(earlier, today))
	if err != nil || len(asThen) == 0 {
		return err
	}

	// A part that was also delivered with today's files stays so. They would otherwise come again, alone.
	asToday, err := p.deliveredParts(ctx, f, func(part int) bool { return asThen[part] }, []*decode.EarlierRules{today})
	if err != nil {
		return err
	}
	keepsOld := func(part int) bool { return asThen[part] && !asToday[part] }
	f.batch = flow.CutWithPairsOfVersion7(f.in.Value, f.lookup(p.Input), keepsOld)
	return nil
}

// knownAsThen returns the documents that have other files today, and that the ledger knows with their old ones.
//
// A declared change that was held, as for being late, shows only by its files, which were delivered
// alone. With them it would pass. Any other held document is held again.
func (p *Planner) knownAsThen(ctx context.Context, then *File, today *split.Batch, under []*decode.EarlierRules) (map[int]bool, error) {
	var changed []int
	for part := range today.Len() {
		if !slices.EqualFunc(then.batch.Attached(part), today.Attached(part), sameContent) {
			changed = append(changed, part)
		}
	}
	if len(changed) == 0 {
		return nil, nil
	}

	isAlone := func(part int) bool { return then.batch.Beside(part) != "" }
	delivered, err := p.deliveredParts(ctx, then, func(part int) bool {
		_, isChanged := slices.BinarySearch(changed, part)
		return isChanged || isAlone(part)
	}, under)
	if err != nil {
		return nil, err
	}

	deliveredAlone := map[[sha256.Size]byte]bool{}
	for part := range delivered {
		if isAlone(part) {
			deliveredAlone[sha256.Sum256(then.batch.Part(part))] = true
		}
	}
	cameAlone := func(file split.NamedFile) bool { return deliveredAlone[sha256.Sum256(file.Content)] }
	isDeclaredChange := func(part int) bool {
		return rules.NewKeyer(p.Rules).Key(then.scope, then.batch.Part(part), nil).OnDrift == ledger.DriftDeclared
	}

	known := map[int]bool{}
	for _, part := range changed {
		mayBeHeldChange := !delivered[part] && slices.ContainsFunc(today.Attached(part), cameAlone) && isDeclaredChange(part)
		if delivered[part] || mayBeHeldChange {
			known[part] = true
		}
	}
	return known, nil
}

func sameContent(a, b split.NamedFile) bool { return bytes.Equal(a.Content, b.Content) }

// deliveredParts returns those of the chosen parts that have reached clean under any of the rules.
func (p *Planner) deliveredParts(
	ctx context.Context, f *File, chosen func(part int) bool, under []*decode.EarlierRules,
) (map[int]bool, error) {
	var lookups []ledger.Lookup
	var parts []int // parallel to lookups
	part := 0
	for rec := range f.Records() {
		if chosen(part) {
			for _, lookup := range lookupsOf(rec, f.scope, under) {
				lookups = append(lookups, lookup)
				parts = append(parts, part)
			}
		}
		part++
	}
	if len(lookups) == 0 {
		return nil, nil
	}

	found, err := p.Ledger.SamePayload(ctx, lookups)
	delivered := map[int]bool{}
	for _, i := range found {
		delivered[parts[i]] = true
	}
	return delivered, err
}

// lookupsOf asks for a part by each of its keys, because it may have passed on another channel.
func lookupsOf(rec *kgo.Record, scope topics.Scope, under []*decode.EarlierRules) (all []ledger.Lookup) {
	for _, r := range under {
		k := r.Keyer.Key(scope, rec.Value, decode.Headers(r.Input, rec))
		if k.Code != "" {
			continue
		}

		lookup := lookupOf(&k, rec.Value)
		for _, alias := range k.Aliases {
			lookup.Keys = append(lookup.Keys, ledger.Key{Scope: k.Key.Scope, Key: alias})
		}
		all = append(all, lookup)
	}
	return all
}
