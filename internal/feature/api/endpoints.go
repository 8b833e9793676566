package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"dedupledger/client"
)

// Endpoint is a route with every status it can return.
type Endpoint struct {
	Route, Method string // as in Observed
	Statuses      []int
}

// Interactive reports whether the route serves an operator action, the console or a lookup. No
// message depends on these.
func (e Endpoint) Interactive() bool {
	below := func(prefix string) bool { return strings.HasPrefix(e.Route, prefix) }
	return below("/v1/replays") || below("/v1/review") || below("/v1/feeds") || below("/v1/partners") || slices.Contains([]string{
		"/v1/archive", "/v1/flows/topics", "/v1/flows/warnings", "/v1/names",
		"/v1/diff", "/v1/doctor", "/v1/evidence", "/v1/file-keys", "/v1/flows/try", lookupPath, "/v1/redrive", "/v1/reject", "/v1/release", "/v1/reopen", "/v1/status", "/v1/totals", "/v1/whoami",
	}, e.Route)
}

// Endpoints lists the routes of openapi.json, so that counters can start at zero.
func Endpoints() ([]Endpoint, error) {
	var described struct {
		Paths map[string]map[string]struct {
			Responses map[string]json.RawMessage `json:"responses"`
		} `json:"paths"`
	}
	if err := json.Unmarshal(openAPI, &described); err != nil {
		return nil, fmt.Errorf("parsing openapi.json: %w", err)
	}
	var all []Endpoint
	for route, methods := range described.Paths {
		for method, operation := range methods {
			e := Endpoint{Route: route, Method: strings.ToUpper(method)}
			for status := range operation.Responses {
				if n, err := strconv.Atoi(status); err == nil {
					e.Statuses = append(e.Statuses, n)
				}
			}
			slices.Sort(e.Statuses)
			all = append(all, e)
		}
	}
	slices.SortFunc(all, func(a, b Endpoint) int { return strings.Compare(a.Route+" "+a.Method, b.Route+" "+b.Method) })
	return all, nil
}

// Starting responds to every request with 503, Retry-After and the given reason.
func Starting(why string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(requestIDHeader, requestID(r))
		writeProblem(w, newProblem(client.CodeStarting, why))
	})
}
