package processor

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// Each clean topic gets each ID of a flow once. So a record's keys move from its flow's own ledger scope
// to that of its destination, before anything looks them up (ARCHITECTURE §4).

// Destinations reads and writes dedup_destination.
type Destinations interface {
	topics.Destinations

	// RecoverDestinations stores the ledger scopes that a raw topic's outputs name, one for each flow.
	RecoverDestinations(ctx context.Context, found []ledger.Destination) error
	// NoteRoutes stores the clean topics that the configuration gives the raw topics.
	NoteRoutes(ctx context.Context, cleanOf func(topic string) string) error
}

// placer is a raw topic's Placer, with the fencing tokens of the partitions that it has served.
type placer struct {
	topics.Placer
	tokens map[int32]ledger.FencingToken
}

// place must follow checkStale, so that no stale partition can still bring back a flow's first destination.
func (cl *classifier) place(ctx context.Context, b *batch) error {
	for first, run := range runs(b.items) {
		route := cl.router.routes[run[0].part.topic]
		rules := cl.cfg.Decoder.ScopeRules(route)

		err := cl.placerOf(run[0].part, route, rules.Listed()).Place(ctx, rules, b.records[first:first+len(run)])
		if errors.Is(err, ledger.ErrFenced) {
			cl.losses.forgetStale()
			return errAwaitsRecovery
		} else if err != nil {
			return err
		}
	}
	return nil
}

// placerOf forgets a topic's destinations if they may have changed: on another server, and when a partition
// has started again, which `dedup topics separate` forces.
func (cl *classifier) placerOf(p *part, route *topics.Route, listed bool) *placer {
	server := cl.losses.stale.server
	known := cl.placers[p.topic]
	if known == nil || known.Server != server {
		known = &placer{Ledger: cl.cfg.Ledger.Positions, Store: true, Server: server, tokens: map[int32]ledger.FencingToken{}}
		if cl.placers == nil {
			cl.placers = map[string]*placer{}
		}
		cl.placers[p.topic] = known
	}

	if known.tokens[p.partition] != p.token {
		known.tokens[p.partition] = p.token
		known.Forget()
	}
	known.Router = cl.cfg.Router
	known.Route = route
	known.Listed = listed
	return known
}

// recoverDestinations precedes the rows, as in the filter. Only a NEW output proves its topic's scope,
// because a duplicate names that of the row that it has met.
func (w *recovery) recoverDestinations(ctx context.Context, outputs []ledger.RecoveredOutput) error {
	latest := map[string]ledger.Destination{}
	for i := range outputs {
		o := &outputs[i]
		_, isKnown := latest[o.TenantFlow]
		takesOwnScope := o.Key.Scope == o.TenantFlow && !isKnown
		if o.Verdict == ledger.New && (takesOwnScope || ledger.IsFurtherScope(o.Key.Scope)) {
			latest[o.TenantFlow] = ledger.Destination{
				TenantFlow: o.TenantFlow, Topic: w.p.topic, Scope: o.Key.Scope, Clean: o.OutputTopic, Since: o.FirstSeenAt,
			}
		}
	}

	if len(latest) == 0 {
		return nil
	}
	return w.cfg.Ledger.Positions.RecoverDestinations(ctx, slices.Collect(maps.Values(latest)))
}

// namespaceOf returns the value of topics.HeaderNamespace. A row in the flow's own scope needs
// none, unless the rules have changed, which can mislead a recovery.
func namespaceOf(it *item) string {
	scope := cmp.Or(it.res.Entry.Scope, it.reg.Keys[0].Scope) // a neighbor's row can be in another
	inOwnScope := scope == it.reg.TenantFlow && it.reg.Keys[0].Scope == it.reg.TenantFlow
	if inOwnScope && !it.decoded.Rekeyed && !it.decoded.RulesChanged {
		return ""
	}
	_, namespace, _ := strings.Cut(scope, ":")
	return namespace
}
