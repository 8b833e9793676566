package topics

import (
	"context"
	"maps"
	"slices"
	"sync"

	"dedupledger/ledger"
)

// Destinations reads dedup_destination.
type Destinations interface {
	// Destinations returns a ledger scope for each flow of the query.
	Destinations(ctx context.Context, q *ledger.DestinationQuery) ([]string, error)
}

// maxDestinationsKept bounds a topic's cache, because producers choose the scopes.
const maxDestinationsKept = 50_000

// Placer moves the keys of one raw topic's records from their flow's own ledger scope to that of their
// destination (ARCHITECTURE §4). A nil Placer moves none. Place is safe for concurrent use.
type Placer struct {
	Ledger Destinations
	Router *Router
	Route  *Route
	Listed bool   // as in ScopeRules
	Store  bool   // as in ledger.DestinationQuery
	Server string // likewise

	mu     sync.Mutex
	scopes map[string]string // by tenant:flow
}

// Forget makes p ask the ledger again.
func (p *Placer) Forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.scopes = nil
}

// Place moves the keys that rules have made for records.
func (p *Placer) Place(ctx context.Context, rules ScopeRules, records []Decoded) error {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.scopes == nil || len(p.scopes) > maxDestinationsKept {
		p.scopes = map[string]string{}
	}

	unknown := p.placeKnown(rules, records)
	if len(unknown) == 0 {
		return nil
	}

	q := p.Router.DestinationQuery(p.Route, slices.Collect(maps.Keys(unknown)), p.Listed)
	q.Store = p.Store
	q.Server = p.Server
	scopes, err := p.Ledger.Destinations(ctx, q)
	if err != nil {
		return err
	}
	for i, tenantFlow := range q.TenantFlows {
		p.scopes[tenantFlow] = scopes[i]
	}
	p.placeKnown(rules, records)
	return nil
}

// placeKnown returns the flows whose destination it lacks.
func (p *Placer) placeKnown(rules ScopeRules, records []Decoded) (unknown map[string]bool) {
	for i := range records {
		d := &records[i]
		d.Placer = p
		if len(d.Registration.Keys) == 0 && d.IfAnswered == nil {
			continue
		}

		switch scope, known := p.scopes[d.Registration.TenantFlow]; {
		case !known && unknown == nil:
			unknown = map[string]bool{d.Registration.TenantFlow: true}
		case !known:
			unknown[d.Registration.TenantFlow] = true
		case scope != d.Registration.TenantFlow:
			d.moveKeys(rules, scope)
		}
	}
	return unknown
}

// moveKeys leaves a key in a namespace where it is, because its user has asked to share it.
func (d *Decoded) moveKeys(rules ScopeRules, scope string) {
	moves := func(k *ledger.Key) bool {
		return k.Scope == d.Registration.TenantFlow && !rules.HasNamespace(k.Scope, k.Key)
	}

	if keys := d.Registration.Keys; len(keys) > 0 && moves(&keys[0]) {
		for i := range keys {
			keys[i].Scope = scope
		}
	}
	for _, lookup := range []*ledger.Keyed{d.Previous, d.IfAnswered} {
		for ; lookup != nil; lookup = lookup.Previous {
			if moves(&lookup.Key) {
				lookup.Key.Scope = scope
			}
		}
	}
}
