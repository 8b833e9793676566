package api

import (
	"context"
	"encoding/hex"
	"errors"
	"strconv"
	"strings"
	"time"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/internal/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

// SpanInput is a time that is asked about.
type SpanInput struct {
	Since string `query:"since" format:"date-time" doc:"RFC 3339; from this time on"`
	Until string `query:"until" format:"date-time" doc:"RFC 3339; before this time. Default: now"`
}

// PageInput is a part of an answer.
type PageInput struct {
	Limit  int    `query:"limit" minimum:"1" maximum:"500" default:"100" doc:"rows of one page"`
	Cursor string `query:"cursor" maxLength:"6000" doc:"next of the page before, with the same query"`
}

// TenantInput narrows an answer.
type TenantInput struct {
	Tenant string `query:"tenant" maxLength:"40" example:"acme" doc:"a tenant, or a glob, as acme-*; default: all that the client may ask about"`
}

func searched(s ledger.Span, notCovered []string) client.SearchRange {
	if notCovered == nil {
		notCovered = []string{}
	}
	return client.SearchRange{Since: client.Time(s.Since), Until: client.Time(s.Until), NotCovered: notCovered}
}

func (in *PageInput) page() ledger.Page { return ledger.Page{Limit: in.Limit, Cursor: in.Cursor} }

func (in *SpanInput) span() (s ledger.Span, problem *Problem) {
	if s.Since, problem = readTime(in.Since, "query.since"); problem != nil {
		return s, problem
	}
	s.Until, problem = readTime(in.Until, "query.until")
	return s, problem
}

// latestTime is 9999-01-01 in Unix seconds. The ledger has nothing before 1970 or after
// it, and an answer could not spell a year of five digits.
const latestTime = 253370764800

func readTime(text, at string) (time.Time, *Problem) {
	if text == "" {
		return time.Time{}, nil
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return time.Time{}, faultyValue(client.CodeQueryMalformed, at, "write RFC 3339, as 2026-11-29T14:02:11Z", text)
	}
	if seconds := min(max(t.Unix(), 0), latestTime); seconds != t.Unix() {
		t = time.Unix(seconds, 0)
	}
	return t, nil
}

func faultyValue(code, at, message, value string) *Problem {
	return newProblem(code, at+": "+message, client.FieldError{Location: at, Message: message, Value: shown(value)})
}

// among are those of a client's tenants that a question names.
type among struct {
	client *auth.Client
	named  rules.Tenants
}

func (a among) MayTenant(tenant string) bool {
	return a.client.MayTenant(tenant) && a.named.Has(tenant)
}
func (a among) AllTenants() bool           { return a.client.AllTenants() && a.named.All() }
func (a among) OnlyTenant() (string, bool) { return a.named.Only() }

// tenants are those that the answer is of. One that is named must be the client's; a
// glob chooses among the client's.
func (in *TenantInput) tenants(c *auth.Client) (ledger.Tenants, *Problem) {
	if in.Tenant == "" {
		return c, nil
	}
	named, err := rules.NewTenants(in.Tenant)
	if err != nil {
		return nil, faultyValue(client.CodeScopeMalformed, "query.tenant", "write 1 to 40 characters A-Z a-z 0-9 . _ -, or a glob, as acme-*", in.Tenant)
	}
	if tenant, only := named.Only(); only && !c.MayTenant(tenant) {
		return nil, faultyValue(client.CodeScopeForbidden, "query.tenant", "the client may not ask about this tenant", in.Tenant)
	}
	return among{c, named}, nil
}

// spaceOf is the ledger scope in which a flow keeps its keys that begin with prefix: that
// of its namespace, if it has one.
func (s *server) spaceOf(scope topics.Scope, prefix string) string {
	if flow, known := s.cfg.Flows.Set.Flow(scope.String()); known {
		return flow.Decide(prefix).LedgerScope
	}
	return scope.String()
}

// keyed finds the ledger's scope and key of those that a person names: those that the
// rules make of them now, or themselves where no rule speaks of the flow any more.
func (s *server) keyed(c *auth.Client, scopeText, keyText string) (ledger.Key, *Problem) {
	scope, problem := s.scopeOf(c, scopeText, "query.scope")
	if problem != nil {
		return ledger.Key{}, problem
	}
	key, problem := canonical(keyText, "query.key")
	if problem != nil {
		return ledger.Key{}, problem
	}
	if asked, code := s.cfg.Rules.Ask(scope, keyText); code == "" {
		return ledger.Key{Scope: asked.Key.Scope, Key: asked.Key.Key}, nil
	}
	return ledger.Key{Scope: scope.String(), Key: key}, nil
}

func canonical(text, at string) (string, *Problem) {
	key, code := msgkey.Explicit([]byte(text))
	switch code {
	case "":
		return key, nil
	case msgkey.HeaderKeyTooLong:
		return "", faulty(rules.KeyTooLong, at, "has more than "+strconv.Itoa(msgkey.MaxExplicit)+" bytes")
	default:
		return "", faulty(rules.KeyEmpty, at, "is empty but for blanks")
	}
}

func readSHA256(text, at string) (*[32]byte, *Problem) {
	var sum [32]byte
	if len(text) == hex.EncodedLen(len(sum)) && strings.ToLower(text) == text {
		if _, err := hex.Decode(sum[:], []byte(text)); err == nil {
			return &sum, nil
		}
	}
	return nil, faultyValue(client.CodePayloadSHA256, at, "write the SHA-256 of the raw bytes as 64 lower-case hex digits", text)
}

// askProblem is what a person is told where the ledger gave no answer.
func (s *server) askProblem(ctx context.Context, err error) *Problem {
	switch {
	case errors.Is(err, ledger.ErrTimeout):
		return newProblem(client.CodeSearchTimeout, "Narrow the dates (since, until), or ask by a whole key or hash.")
	case errors.Is(err, ledger.ErrForbidden):
		return newProblem(client.CodeScopeForbidden, "The client may not ask about this tenant.")
	case errors.Is(err, ledger.ErrQuery):
		return newProblem(client.CodeQueryMalformed, "The parameters cannot be asked together, or the cursor is not of this query.")
	case errors.Is(err, ledger.ErrNotFound):
		return newProblem(client.CodeNotFound, "The ledger has nothing of it, or not for this client.")
	}
	s.log.ErrorContext(ctx, "The ledger did not answer", "request_id", exchangeOf(ctx).id, "error", err)
	return newProblem(client.CodeLedgerUnavailable, "PostgreSQL did not answer. Ask again.")
}
