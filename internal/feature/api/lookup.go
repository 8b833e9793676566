package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/google/uuid"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const lookupPath = "/v1/lookup"

func (s *server) lookupRoute() {
	handle(s, &huma.Operation{
		OperationID: "lookup", Method: http.MethodPost, Path: lookupPath,
		Summary:     "Look many keys up without registering them",
		Description: "Nothing is written or counted. A key that is not found is not reserved, so the result is no verdict.",
	}, auth.RoleRead, s.lookup, http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType, http.StatusUnprocessableEntity)
	documentBody[client.LookupRequest](s, lookupPath)
	key := s.api.OpenAPI().Components.Schemas.Map()["LookupRequest"].Properties["keys"].Items
	key.MinLength, key.MaxLength, key.Pattern = new(1), new(4096), `[^ \t\r\n]`
}

func (s *server) lookup(ctx context.Context, in *actionBody) (*output[client.LookupResponse], error) {
	c, o := clientOf(ctx), readObject(in.RawBody, "body")
	if o.members == nil {
		return nil, o.problem()
	}
	o.allowOnly("scope", "keys", "fresh")
	text, fresh := o.scope(), o.boolean("fresh")
	items, p := s.batchItems(c, o, "keys")
	if p != nil {
		return nil, p
	}
	scope, p := s.scopeOf(c, text, o.location("scope"))
	if p != nil {
		return nil, p
	}
	endTurn, p := s.awaitBatchTurn(ctx, scope.Tenant, in.RawBody)
	if p != nil {
		return nil, p
	}
	defer endTurn()
	keys, p := s.lookupKeys(scope, items, o)
	if p != nil {
		return nil, p
	}
	ctx, stop := context.WithTimeout(ctx, s.cfg.CallTimeout)
	defer stop()
	rows, err := s.cfg.Lookup(ctx, keys, fresh)
	if errors.Is(err, ledger.ErrBehind) {
		return nil, newProblem(client.CodeBehindKafka, scope.String()+": no filter has confirmed yet that PostgreSQL has every committed record. Retry the request.")
	}
	if err != nil {
		s.log.ErrorContext(ctx, "A ledger request failed", "request_id", requestInfoOf(ctx).id, "error", err)
		return nil, newProblem(client.CodeLedgerUnavailable, "PostgreSQL failed or did not respond within "+s.cfg.CallTimeout.String()+". Retry the request.")
	}
	results := make([]client.LookupResult, len(rows))
	for i, row := range rows {
		results[i] = client.LookupResult{
			Found: row.ID != uuid.Nil, ID: row.ID, AnsweredBy: answeredBy(row.Hot),
			FirstSeenAt: client.Time(row.FirstSeenAt), ExpiresAt: client.Time(row.ExpiresAt),
		}
	}
	return &output[client.LookupResponse]{Body: client.LookupResponse{Results: results}}, nil
}

// lookupKeys applies the flow's rules to the keys, or reports the first invalid one.
func (s *server) lookupKeys(scope topics.Scope, items []json.RawMessage, o *object) ([]ledger.LiveKey, *Problem) {
	keys := make([]ledger.LiveKey, len(items))
	for i, raw := range items {
		if raw[0] != '"' {
			o.addError(client.CodeJSONMalformed, fmt.Sprintf("keys[%d]", i), "must be a string", nil)
			return nil, o.problem()
		}
		resolved, p := s.resolveKey(scope, unquote(raw), o)
		if p != nil {
			if o.hasError("key") {
				o.fieldErrors[0].Location = o.location(fmt.Sprintf("keys[%d]", i))
			}
			return nil, o.problem()
		}
		keys[i] = ledger.LiveKey{Key: resolved.Key, Both: resolved.Shared || resolved.Entry == rules.EntryBoth}
	}
	return keys, nil
}
