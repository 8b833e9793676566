package processor

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// ledgerScopeOf returns the ledger scope of an output's key. It guesses for those of older releases.
func ledgerScopeOf(keyer topics.Keyer, o *topics.Output) string {
	if o.LedgerScope != "" {
		return o.LedgerScope
	}
	return keyer.LedgerScopeAt(o.Scope, o.Key, o.FirstSeenAt)
}

// namespaceOf returns the value of topics.HeaderNamespace. A row in the flow's own scope needs
// none, unless the rules have changed, which can mislead ledgerScopeOf.
func (e *env) namespaceOf(it *item) string {
	scope := cmp.Or(it.res.Entry.Scope, it.reg.Keys[0].Scope) // a neighbor's row can be in another
	inOwnScope := scope == it.reg.TenantFlow && it.reg.Keys[0].Scope == it.reg.TenantFlow
	if inOwnScope && !it.rekeyed && !it.rulesChanged {
		return ""
	}
	_, namespace, _ := strings.Cut(scope, ":")
	return namespace
}

// keyChooser decides under which keys decoded records are registered. The filter, the API, the
// import and explain all use it.
type keyChooser struct {
	current *decoder
	routes  map[string]*topics.Route
	ledger  ledger.PayloadFinder // if nil, each record keeps its own keys
	// verify fails if PostgreSQL has lost the row of a key that is about to be looked up. It may be nil.
	verify func(context.Context, *batch) error
	// placers have moved the keys of the items, by raw topic. A topic may lack one.
	placers map[string]*placer
}

// choose gives a record its keys under replaced rules if one of them is live with
// the same payload. A resend is then SEEN, and a redelivered original still finds its own
// row. An alias would not do: it would also match the distinct documents that those rules
// confused. Keys with AnyPayload count whatever the payload is.
//
// A content key or a wrong key is no evidence of a resend, because distinct events can have
// the same payload. It counts only where the current key would agree: the bytes are identical,
// and that key comes from the value alone.
//
// The lookup needs no lock, because an activation fences the filters that make such keys.
// If the row ends before the registration, the record is NEW under its previous key, and
// its copies find that row in the same way.
func (k keyChooser) choose(ctx context.Context, items []item) error {
	for i := range items {
		it := &items[i]
		it.reg.RecordTime = topics.RecordTime(it.rec)
		it.reg.Observe = it.observe && it.reg.Reason != topics.CodeRecordTooLarge
	}
	if k.ledger == nil {
		return nil
	}

	c, err := k.candidates(ctx, items)
	if err != nil || len(c.of) == 0 {
		return err
	}

	if k.verify != nil {
		if err := k.verify(ctx, c.asBatch()); err != nil {
			return err
		}
	}
	return c.takeBest(ctx)
}

// candidates returns the other registrations that the items may get: first those that the
// current rules offer, then those of each replaced set of rules, newest first.
func (k keyChooser) candidates(ctx context.Context, items []item) (*candidates, error) {
	c := &candidates{keyChooser: k}
	for i := range items {
		it := &items[i]
		c.addAll(ctx, it, it.reg, it.previous, k.current.input, false)
		if it.ifAnswered != nil {
			c.addAnswers(it)
		}
	}

	for rest := items; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].rec.Topic == rest[0].rec.Topic {
			n++
		}
		if err := c.addReplaced(ctx, rest[:n]); err != nil {
			return nil, err
		}
		rest = rest[n:]
	}
	return c, nil
}

// addReplaced adds the registrations that replaced rules would have made of one topic's items.
func (c *candidates) addReplaced(ctx context.Context, items []item) error {
	if route := c.routes[items[0].rec.Topic]; route != nil {
		c.current.selectTopic(route.Raw, route.Fixed())
	}

	rulesOf := c.current.keyer.EarlierRulesOf
	unchanged := map[string]bool{} // scopes in which only the rules of single partners have changed
	var earlier []*topics.EarlierRules
	for i := range items {
		it := &items[i]
		if i == 0 || it.reg.TenantFlow != items[i-1].reg.TenantFlow {
			earlier = rulesOf(it.reg.TenantFlow)
		}
		if len(earlier) == 0 {
			continue
		}
		hasNoPartnerRule := len(it.keyGlobs) == 0
		if hasNoPartnerRule && unchanged[it.reg.TenantFlow] {
			continue
		}

		for _, rules := range earlier {
			if !rules.Concern(it.keyGlobs) || !rules.Differ(it.reg.TenantFlow) {
				continue
			}
			if err := c.addEarlier(ctx, it, rules); err != nil {
				return err
			}
		}
		if !it.rulesChanged {
			unchanged[it.reg.TenantFlow] = true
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

	best := map[*item]*candidate{}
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
	c.reg.Facts = it.reg.Facts // replaced rules may know less
	*it.reg = c.reg
	it.reg.Observe = c.observe
	it.observe = c.observe
	it.noPayload = c.noPayload
	it.rekeyed = true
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
	rivals := &candidates{keyChooser: c.keyChooser}
	for _, found := range live {
		own := candidate{item: found.item, reg: *found.item.reg, own: true}
		isFallback := found.rank == byEnvelope && !found.olderHash

		switch {
		case isFallback && len(own.reg.Keys) > 0:
			rivals.addRival(own, byEnvelope)
		case found.reg.AnyIssuer && isDocument(&own.reg):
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

	lookup := rival.reg
	lookup.Keys = lookup.Keys[:max(document, 0)+1]
	lookup.AnyPayload = by != byPayload
	lookup.AnyIssuer = document >= 0
	c.addLookup(rival, lookup, by)
}
