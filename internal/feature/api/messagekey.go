package api

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dedupledger/client"
	"dedupledger/ledger"
)

// messageKey is ledgerKey for the history of a message. Under the preset, people name a document by
// its flow and its key or envelope, while the ledger has it in the tenant's shared scope.
func (s *server) messageKey(ctx context.Context, ask ledger.Querier, scope, key string) (ledger.Key, *Problem) {
	named, problem := s.ledgerKey(clientOf(ctx), scope, key)
	if problem != nil || !s.cfg.Flows.Set.Preset().Hub || ledger.IsShared(named.Scope) && ledger.IsDocumentKey(named.Key) {
		return named, problem
	}
	switch found, err := messagesOf(ctx, ask, named); {
	case err != nil:
		return named, s.queryProblem(ctx, err)
	case len(found) == 0 || slices.Contains(found, named):
		return named, nil
	case len(found) > 1:
		return named, invalidField(client.CodeQueryMalformed, "query.key", "several documents came in such an envelope; search for it to see their keys")
	default:
		return found[0], nil
	}
}

// messagesOf returns the messages of which a copy had the key or envelope.
func messagesOf(ctx context.Context, ask ledger.Querier, k ledger.Key) (found []ledger.Key, err error) {
	ever := ledger.Span{Since: time.Unix(0, 0)}
	rows, err := ask.Registrations(ctx, &ledger.RegistrationsQuery{Tenants: clientOf(ctx), Scope: k.Scope, Key: k.Key, Span: ever})
	if err != nil {
		return nil, err
	}
	flow := k.Scope[len(ledger.Tenant(k.Scope))+1:]
	copies, err := ask.Sightings(ctx, &ledger.SightingsQuery{Tenants: clientOf(ctx), Scope: k.Scope, Flow: flow, Key: k.Key, Span: ever})
	if err != nil {
		return nil, err
	}
	for i := range rows.Items {
		found = append(found, ledger.Key{Scope: rows.Items[i].Scope, Key: rows.Items[i].Key})
	}
	for i := range copies.Items {
		if x := &copies.Items[i]; x.Scope == k.Scope && x.Key == k.Key || x.Reason == ledger.ReasonOtherDocument {
			found = append(found, ledger.Key{Scope: x.Scope, Key: x.Key})
		} else {
			found = append(found, ledger.Key{Scope: x.Scope, Key: cmp.Or(x.RowKey, x.Key)})
		}
	}
	return slices.Compact(found), nil
}
