package api

import (
	"maps"
	"net/url"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/topics/msgkey"
)

// cursorParameter alone may be empty: that is the first page.
const cursorParameter = "cursor"

// checkQuery refuses what huma would pass over, so that no search is wider than it was
// meant: ?tenant=$UNSET is not a question about all tenants.
func checkQuery(raw string) *Problem {
	if raw == "" {
		return nil
	}
	query, err := url.ParseQuery(raw)
	if err != nil {
		return faulty(client.CodeQueryMalformed, "query", "is not URL-encoded: write % as %25 and ; as %3B")
	}
	for _, name := range slices.Sorted(maps.Keys(query)) {
		switch values := query[name]; {
		case len(values) > 1:
			return faulty(client.CodeQueryMalformed, "query."+shown(name), "is given twice: write it once")
		case values[0] == "" && name != cursorParameter:
			return faulty(client.CodeQueryMalformed, "query."+shown(name), "is empty: write a value, or leave it out")
		}
	}
	return nil
}

// documentParameters writes down the forms that the endpoints check themselves, with
// codes of their own. It changes copies: huma validates by the originals.
func (s *server) documentParameters() {
	for _, path := range s.api.OpenAPI().Paths {
		for _, op := range []*huma.Operation{path.Get, path.Post} {
			for i := 0; op != nil && i < len(op.Parameters); i++ {
				if p := op.Parameters[i]; p.In == "query" && p.Schema.Type == huma.TypeString && p.Name != cursorParameter {
					p.Schema = new(*p.Schema)
					documentText(p.Name, p.Schema)
				}
			}
		}
	}
}

func documentText(name string, s *huma.Schema) {
	s.MinLength = new(1)
	switch name {
	case "scope":
		s.Pattern = `^([A-Za-z0-9._-]{1,40}:)?[A-Za-z0-9._-]{1,40}$`
	case "tenant":
		s.Pattern = `^[A-Za-z0-9._*?{},-]+$`
	case "key":
		s.Pattern = `[^ \t\r\n]`
	case "keyPrefix":
		s.Pattern = `^[\x21-\x7f]+$`
	case "payloadSha256":
		s.Pattern = `^[0-9a-f]{64}$`
	case "place":
		s.Pattern = `^(api:[^/]+/[^\x00]+|[A-Za-z0-9._-]+/[0-9]+/[0-9]+)$`
	case "flow", "actor", "kind", "reason":
		s.Pattern = `^[^\x00]+$`
	case "format":
		for _, format := range append(msgkey.Names(), "cloudevents") {
			s.Enum = append(s.Enum, format)
		}
	}
}
