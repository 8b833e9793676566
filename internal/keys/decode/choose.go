package decode

import (
	"context"
	"iter"
	"slices"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// ChooseKeys decides under which keys decoded records are registered. With a nil finder, each keeps its own.
//
// It gives a record its keys under replaced rules if one of them is live with
// the same payload. A resend is then SEEN, and a redelivered original still finds its own
// row. An alias would not do: it would also match the distinct documents that those rules
// confused. Keys that are looked up ByKey count whatever the payload is.
//
// A content key or a wrong key is no evidence of a resend, because distinct events can have
// the same payload. It counts only where the current key would agree: the bytes are identical,
// and that key comes from the value alone.
//
// The lookup needs no lock, because an activation fences the filters that make such keys.
// If the row ends before the registration, the record is NEW under its previous key, and
// its copies find that row in the same way.
func (e *Evaluator) ChooseKeys(ctx context.Context, finder ledger.PayloadFinder, items []topics.Decoded) error {
	c := &candidates{ledger: finder}
	for run := range byTopic(items) {
		d := e.decoderOf(run[0].Route)
		err := c.collect(ctx, d, run)
		d.release()
		if err != nil {
			return err
		}
	}
	return c.takeBest(ctx)
}

// byTopic yields each run of adjacent items of one raw topic.
func byTopic(items []topics.Decoded) iter.Seq[[]topics.Decoded] {
	return func(yield func([]topics.Decoded) bool) {
		for len(items) > 0 {
			n := 1
			for n < len(items) && items[n].Route == items[0].Route {
				n++
			}
			if !yield(items[:n]) {
				return
			}
			items = items[n:]
		}
	}
}

// collect adds the other registrations that the items of d's topic may get: first those that the
// current rules offer, then those of each replaced set of rules, newest first.
func (c *candidates) collect(ctx context.Context, d *decoder, items []topics.Decoded) error {
	for i := range items {
		it := &items[i]
		it.Registration.RecordTime = topics.RecordTime(it.Record)
		it.Registration.Observe = it.Observe && it.Registration.Reason != topics.CodeRecordTooLarge
	}
	if c.ledger == nil {
		return nil
	}

	c.current = d
	for i := range items {
		it := &items[i]
		c.addAll(ctx, it, it.Registration, it.Previous, d.input, false)
		if it.IfAnswered != nil {
			c.addAnswers(it)
		}
	}
	return c.addReplaced(ctx, items)
}

// addReplaced adds the registrations that replaced rules would have made of one topic's items.
func (c *candidates) addReplaced(ctx context.Context, items []topics.Decoded) error {
	rulesOf := c.current.keyer.EarlierRulesOf
	unchanged := map[string]bool{} // scopes in which only the rules of single partners have changed
	var earlier []*EarlierRules
	for i := range items {
		it := &items[i]
		if i == 0 || it.Registration.TenantFlow != items[i-1].Registration.TenantFlow {
			earlier = rulesOf(it.Registration.TenantFlow)
		}
		if len(earlier) == 0 {
			continue
		}
		hasNoPartnerRule := len(it.KeyGlobs) == 0
		if hasNoPartnerRule && unchanged[it.Registration.TenantFlow] {
			continue
		}

		for _, rules := range earlier {
			if !rules.Concern(it.KeyGlobs) || !rules.Differ(it.Registration.TenantFlow) {
				continue
			}
			if err := c.addEarlier(ctx, it, rules); err != nil {
				return err
			}
		}
		if !it.RulesChanged {
			unchanged[it.Registration.TenantFlow] = true
		}
	}
	return nil
}

// takeBest gives each item its best live candidate. An item without one keeps its registration.
func (c *candidates) takeBest(ctx context.Context) error {
	live, err := c.live(ctx)
	if err != nil {
		return err
	}
	rivals, err := c.rivalsOf(live).live(ctx)
	if err != nil {
		return err
	}

	best := map[*topics.Decoded]*candidate{}
	for _, next := range slices.Concat(live, rivals) {
		if next.beats(best[next.item]) {
			best[next.item] = next
		}
	}

	for _, winner := range best {
		if !winner.own {
			winner.apply()
		}
	}
	return nil
}

// beats reports whether c is better than the best candidate so far, which may be nil.
//
// The higher rank wins. Within a rank the item's own keys win, and then the row that an earlier
// key version made for those keys. Otherwise best stays, because it comes from newer rules.
func (c *candidate) beats(best *candidate) bool {
	switch {
	case best == nil:
		return true
	case c.rank != best.rank:
		return c.rank > best.rank
	case c.own:
		return true
	default:
		return c.olderHash && !best.own
	}
}

// apply replaces the registration of the candidate's item.
func (c *candidate) apply() {
	it := c.item
	c.reg.Facts = it.Registration.Facts // replaced rules may know less
	*it.Registration = c.reg
	it.Registration.Observe = c.observe
	it.Observe = c.observe
	it.NoPayload = c.noPayload
	it.Rekeyed = true
}

// live returns the candidates that the ledger has, in their order.
func (c *candidates) live(ctx context.Context) ([]*candidate, error) {
	if len(c.lookups) == 0 {
		return nil, nil
	}
	found, err := c.ledger.SamePayload(ctx, c.lookups)
	if err != nil {
		return nil, err
	}

	var live []*candidate
	for _, i := range slices.Sorted(slices.Values(found)) {
		live = append(live, &c.of[i])
	}
	return live, nil
}

// rivalsOf returns what may beat the live candidates: the records' own keys, and for a document
// with several rows the one that has its version.
//
//	an order passes on two flows, and its change on one of them
//	the flows become channels, and the change is resent
func (c *candidates) rivalsOf(live []*candidate) *candidates {
	rivals := &candidates{ledger: c.ledger}
	for _, found := range live {
		own := candidate{item: found.item, reg: *found.item.Registration, own: true}
		isFallback := found.rank == byEnvelope && !found.olderHash

		switch {
		case isFallback && len(own.reg.Keys) > 0:
			rivals.addRival(own, byEnvelope)
		case found.anyIssuer && isDocument(&own.reg):
			rivals.addRival(own, byDocument)
			rivals.addRival(own, byPayload)
			rivals.addRival(*found, byPayload)
		case found.rank == byPayload && becameDocument(&found.reg, &own.reg):
			// The consumer may have rejected that row's delivery, and got the document under its own key since.
			rivals.addRival(own, byPayload)
		}
	}
	return rivals
}

// becameDocument reports whether replaced rules have known a document only by its envelope or transport ID.
func becameDocument(was, is *ledger.Registration) bool {
	return isDocument(is) && is.Document.Kind != docalias.UnknownFile && !slices.ContainsFunc(was.Keys, namesDocument)
}

// addRival looks a candidate up by the key that names its document, or else by its primary key.
func (c *candidates) addRival(rival candidate, by rank) {
	document := slices.IndexFunc(rival.reg.Keys, namesDocument)

	kind := ledger.ByKey
	switch {
	case by == byPayload && document >= 0:
		kind = ledger.ByVersion
	case by == byPayload:
		kind = ledger.ByPayload
	case document >= 0:
		kind = ledger.ByDocument
	}

	lookup := rival.lookup(kind)
	lookup.Keys = lookup.Keys[:max(document, 0)+1]
	c.addLookup(rival, lookup, by)
}
