package api

import (
	"net/url"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// byteOrderMark starts the JSON files that some Windows tools save.
const byteOrderMark = "\xEF\xBB\xBF"

// normalizeQuery rewrites the spellings that the CLI accepts into those that huma
// validates: enum values in any case, dates for times, and tenant:flow for a flow.
func normalizeQuery(u *url.URL, parameters []*huma.Param) *Problem {
	if u.RawQuery == "" {
		return nil
	}
	query := u.Query()
	for _, p := range parameters {
		if p.In == "query" && query.Has(p.Name) {
			query.Set(p.Name, normalizeValue(query.Get(p.Name), p.Schema))
		}
	}

	tenant, flow, err := review.SplitFlow(query.Get("tenant"), query.Get("flow"))
	if err != nil {
		return invalidField(client.CodeQueryMalformed, "query.flow", err.Error())
	}
	if flow != query.Get("flow") {
		query.Set("tenant", tenant)
		query.Set("flow", flow)
	}
	u.RawQuery = query.Encode()
	return nil
}

func normalizeValue(value string, schema *huma.Schema) string {
	for _, allowed := range schema.Enum {
		if text, ok := allowed.(string); ok && strings.EqualFold(text, value) {
			return text
		}
	}
	if schema.Format != "date-time" {
		return value
	}
	// Generated clients write offsets as +0000.
	for _, layout := range []string{time.DateOnly, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07"} {
		if at, err := time.Parse(layout, value); err == nil {
			return at.Format(time.RFC3339Nano)
		}
	}
	return value
}

// tenantAndFlow reads a filter's members tenant and flow, as normalizeQuery reads those parameters.
func (o *object) tenantAndFlow() (tenant, flow string) {
	const longestFlow = 40
	tenant, flow, err := review.SplitFlow(o.optional("tenant", ledger.MaxTenantName), o.optional("flow", ledger.MaxTenantName+len(":")+longestFlow))
	if err == nil && flow != "" {
		err = printable(flow, longestFlow)
	}
	if err != nil {
		o.addError(client.CodeQueryMalformed, "flow", err.Error(), nil)
	}
	return tenant, flow
}
