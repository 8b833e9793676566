package query

import (
	"context"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// inScope limits the rows of the searched scopes to the ledger scope $11, unless it is empty, and to those
// of the flow $12 or of that scope's own flow.
const inScope = ` and ($11::text in ('', d.scope) or d.flow = coalesce($12::text, split_part($11, ':', 2)))`

// inScope3 selects the ledger scope $3, with what its flow keeps in the tenant's shared scope and for further
// clean topics.
const inScope3 = `(d.scope = $3 or d.flow = split_part($3, ':', 2)
	and (d.scope in (split_part($3, ':', 1) || ':` + ledger.SharedNamespace + `', split_part($3, ':', 1) || ':` + ledger.ObservedNamespace + `')
	     or starts_with(d.scope, split_part($3, ':', 1) || ':` + ledger.FurtherNamespace + `')))`

// furtherScopesSQL lists the ledger scopes that the tenant:flow $1 has for further clean topics.
const furtherScopesSQL = `select distinct scope from dedup_destination where tenant_flow = $1 and scope <> $1`

// matches tests the cheapest condition first. $13: whole keys; $14, $15: LIKE and ILIKE
// patterns; $16: regular expression, null for any key.
const matches = ` and ($16::text is null or d.key like $14 and d.key ilike $15 and d.key ~ $16 or d.key = any($13::text[])
  or d.envelope like $14 and d.envelope ilike $15 and d.envelope ~ $16 or d.source_name like $14 and d.source_name ~ $16
  or d.sent_by like $14 and d.sent_by ~ $16)`

// A sequential scan uses a ring buffer, so it does not evict the pages that registration needs.
const allowScanSQL = `select set_config('enable_seqscan', 'on', true)`

// matchArgs returns $11 to $16.
func matchArgs(q *ledger.RegistrationsQuery) []any {
	if q.Pattern == nil {
		return []any{q.Scope, nil, nil, "", "", nil}
	}
	ilike := "%" + strings.NewReplacer(`\`, `\\`, "%", `\%`, "_", `\_`).Replace(q.Pattern.Contains) + "%"
	like := strings.Map(func(r rune) rune { // ILIKE copies each key to fold its case
		if unicode.IsLetter(r) {
			return '_'
		}
		return r
	}, ilike)
	return []any{q.Scope, flowOf(q), q.Pattern.Keys, like, ilike, q.Pattern.Regexp.String()}
}

// needle returns a text that every matching key contains in exactly this case, or nil if
// there is no selective one.
func needle(p *ledger.KeyPattern) *string {
	if p == nil {
		return nil
	}
	var longest string
	for part := range strings.FieldsFuncSeq(p.Contains, unicode.IsLetter) {
		if len(part) >= len(longest) {
			longest = part
		}
	}
	if len(longest) < 3 || slices.ContainsFunc(p.Keys, func(key string) bool { return !strings.Contains(key, longest) }) {
		return nil
	}
	return &longest
}

func flowOf(q *ledger.RegistrationsQuery) *string {
	if q.Scope == "" || q.Pattern == nil {
		return nil
	}
	return OrNull(q.Flow)
}

// searchedScopes returns the ledger scopes to search. It sets the default time range to
// their longest window, so that a message that is still a duplicate is found.
func searchedScopes(ctx context.Context, s snapshot, q *ledger.RegistrationsQuery, g *pager) (scopes []string, err error) {
	if flowOf(q) != nil {
		scopes, err = collect(ctx, s, pgx.RowTo[string], scopesSQL, []string{ledger.Tenant(q.Scope)})
	} else {
		scopes, err = scopesOf(ctx, s, q.Tenants, q.Scope)
	}
	if err == nil && q.Scope != "" {
		scopes, err = withRelatedScopes(ctx, s, scopes, q.Scope)
	}
	if err != nil {
		return nil, err
	}
	var seconds int64
	if !g.begun && q.Since.IsZero() {
		err = s.tx.QueryRow(ctx, `select coalesce(max(max_window), 0) from dedup_scope where scope = any($1)`, scopes).Scan(&seconds)
	}
	g.span(q.Span, s.now, max(ledger.DefaultSince, time.Duration(seconds)*time.Second))
	return scopes, err
}

// probes returns the digest and scope of each key in each scope.
func probes(scopes, keys []string) (digests []int64, of []string) {
	for _, scope := range scopes {
		for _, key := range keys {
			digests, of = append(digests, ledger.Key{Scope: scope, Key: key}.Digest()), append(of, scope)
		}
	}
	return digests, of
}

// withRelatedScopes adds the other ledger scopes in which a tenant:flow can have rows without a namespace.
func withRelatedScopes(ctx context.Context, s snapshot, scopes []string, tenantFlow string) ([]string, error) {
	further, err := collect(ctx, s, pgx.RowTo[string], furtherScopesSQL, tenantFlow)
	for _, scope := range append(further, ledger.SharedScope(tenantFlow), ledger.ObservedScope(tenantFlow)) {
		if !slices.Contains(scopes, scope) {
			scopes = append(scopes, scope)
		}
	}
	return scopes, err
}
