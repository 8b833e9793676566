package api

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

func (s *server) reopenRoute() {
	handle(s, &huma.Operation{
		OperationID: "reopen", Method: http.MethodPost, Path: "/v1/reopen", Summary: "End a key's window, so that its next copy is NEW",
		Description: "A request with the same key and reason is a retry: it never ends a later window.",
	}, auth.RoleOperate, s.reopen, bodyFailures(http.StatusNotFound, http.StatusConflict)...)
	documentBody[client.ReopenRequest](s, "/v1/reopen")
}

func (s *server) reopen(ctx context.Context, in *actionBody) (*output[client.Reopening], error) {
	c, o := clientOf(ctx), readObject(in.RawBody, "body")
	who := o.operator(c, "scope", "key")
	scope, resolved, problem := s.resolveItem(c, item{scope: o.scope(), key: o.key()}, o)
	if problem != nil && o.code != "" {
		return nil, problem
	} else if problem != nil {
		return nil, s.acted(ctx, state.KindReopen, who, ledger.Key{}, "", problem)
	}
	r := &ledger.Reopening{Key: resolved.Key, Actor: who.Actor, Reason: who.Reason, DryRun: who.DryRun, Reserved: resolved.Claimed}
	// A disconnect must not separate closing the row from invalidating the cache.
	work, stop := context.WithTimeout(context.WithoutCancel(ctx), commitWait+s.cfg.CallTimeout)
	defer stop()
	done, err := onceCommitted(work, func(ctx context.Context) (*ledger.Reopened, error) {
		done, err := s.cfg.Reopen(ctx, r)
		for _, other := range s.documentScopes(scope, r.Key.Key) {
			if errors.Is(err, ledger.ErrNotFound) && ledger.IsDocumentKey(r.Key.Key) { // any other key is another message there
				r.Key.Scope = other
				r.Reserved = false
				done, err = s.cfg.Reopen(ctx, r)
			}
		}
		if row, shared := s.sharedUnnumbered(scope, r.Key.Key); shared && errors.Is(err, ledger.ErrNotFound) {
			other := *r
			other.Key = row
			other.Reserved = false
			done, err = s.cfg.Reopen(ctx, &other)
		}
		return done, err
	})
	if p := s.acted(ctx, state.KindReopen, who, r.Key, "", s.reopenProblem(ctx, err)); p != nil {
		return nil, p
	}
	e := &done.Rows[0]
	out := &output[client.Reopening]{client.Reopening{
		State: client.StateReopened, Action: idText(done.Action), Scope: e.Scope, Key: e.Key,
		FirstSeenAt: client.Time(e.FirstSeenAt), ExpiresAt: client.Time(e.ExpiresAt),
	}}
	if who.DryRun && done.Action == 0 {
		out.Body.State = client.StateOpen
	}
	if !who.DryRun && s.cfg.Protect != nil {
		out.Body.Warning = s.cfg.Protect(ctx)
	}
	return out, nil
}

func (s *server) reopenProblem(ctx context.Context, err error) *Problem {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ledger.ErrNotFound):
		return newProblem(client.CodeNotFound, "The key has no open window in this scope. Spell it as a search prints it.")
	case errors.Is(err, ledger.ErrUncommitted):
		return newProblem(client.CodeActionConflict, "The filter has not committed the key's first record yet. Retry when it has caught up.")
	case errors.Is(err, ledger.ErrReopenedBefore):
		return newProblem(client.CodeActionConflict, "The key was already reopened for this reason, and a new copy has been accepted since. To end that window too, give another reason.")
	}
	s.log.ErrorContext(ctx, "A ledger request failed", "request_id", requestInfoOf(ctx).id, "error", err)
	return newProblem(client.CodeLedgerUnavailable, "PostgreSQL or Redis failed, so the next copy may still be SEEN. Repeat the request until it succeeds.")
}
