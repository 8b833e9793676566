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

// Endpoint is one of the API's, with all statuses that it answers.
type Endpoint struct {
	Route, Method string // as Observed has them
	Statuses      []int
}

// Endpoints are those of openapi.json, in its order: counters are born with them.
func Endpoints() ([]Endpoint, error) {
	var described struct {
		Paths map[string]map[string]struct {
			Responses map[string]json.RawMessage `json:"responses"`
		} `json:"paths"`
	}
	if err := json.Unmarshal(openAPI, &described); err != nil {
		return nil, fmt.Errorf("reading the description of the API: %w", err)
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

// Starting answers every request while the API cannot be asked yet, or no more: 503
// with Retry-After and why.
func Starting(why string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(requestIDHeader, requestID(r))
		writeProblem(w, newProblem(client.CodeStarting, why))
	})
}
