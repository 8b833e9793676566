package api

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/topics"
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
	who := o.operator(c, "scope", "key", "unchangedSince")
	view := o.view(who)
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
		if err := s.refuseChangedWindow(ctx, view, scope, *r); err != nil {
			return nil, err
		}
		return s.reopenIn(ctx, scope, r)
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

// reopenIn tries each ledger scope in which a flow may have the key.
func (s *server) reopenIn(ctx context.Context, scope topics.Scope, r *ledger.Reopening) (*ledger.Reopened, error) {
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
}

// refuseChangedWindow finds the key's row by a dry run, and returns a *Problem if it has changed since the view.
func (s *server) refuseChangedWindow(ctx context.Context, v *review.View, scope topics.Scope, r ledger.Reopening) error {
	if v.At.IsZero() {
		return nil
	}

	r.DryRun = true
	found, err := s.reopenIn(ctx, scope, &r)
	if err != nil {
		return err
	}
	row := &found.Rows[0]
	if err := s.refuseChangedMessage(ctx, v, review.Message{Scope: row.Scope, RowKey: row.Key}); err != nil {
		return err
	}
	if row.FirstSeenAt.After(v.At) {
		return newProblem(client.CodeActionStale, "Nothing was changed: a new copy was accepted at "+client.Time(row.FirstSeenAt).String()+".")
	}
	return nil
}

func (s *server) reopenProblem(ctx context.Context, err error) *Problem {
	if problem, is := errors.AsType[*Problem](err); is {
		return problem
	}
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
