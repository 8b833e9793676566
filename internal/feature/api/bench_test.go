package api

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config/auth"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// atOnce answers SEEN at once, so that what is measured is the API alone.
type atOnce struct{}

func (atOnce) RegisterRequests(_ context.Context, calls []ledger.Request) (*ledger.Response, error) {
	answer := &ledger.Response{Now: testNow(), Results: make([]ledger.RequestResult, len(calls))}
	for i := range calls {
		answer.Results[i] = ledger.RequestResult{Verdict: ledger.Seen, DuplicateNumber: 1, Entry: ledger.Entry{
			Scope: calls[i].Keys[0].Scope, Key: calls[i].Keys[0].Key, Origin: calls[i].Origin, PayloadSHA256: calls[i].PayloadSHA256,
			FirstSeenAt: testNow(), ExpiresAt: testNow(),
		}}
	}
	return answer, nil
}

// BenchmarkRegister measures what one call, and one item of a batch, costs above the
// ledger and net/http: reading, rules, wording.
func BenchmarkRegister(b *testing.B) {
	set, err := rules.New(nil, true)
	require.NoError(b, err)
	handler := New(Config{
		Auth:  fakeAuth{"gw": {Name: "gw", Tenants: bound(b, "acme"), Roles: auth.Roles()}},
		Rules: rules.NewKeyer(set), Ledger: atOnce{},
	})
	item := func(i int) string {
		return fmt.Sprintf(`{"scope":"as4","key":"%d@c2.example","payloadSha256":"%s","ttlSeconds":2592000}`, i, hashA)
	}
	items := make([]string, 1000)
	for i := range items {
		items[i] = item(i)
	}
	for name, c := range map[string]struct {
		path, body string
		items      int
	}{
		"one":   {"/v1/check-and-register", item(1), 1},
		"batch": {"/v1/check-and-register/batch", `{"items":[` + strings.Join(items, ",") + `]}`, len(items)},
	} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				r := httptest.NewRequestWithContext(b.Context(), http.MethodPost, c.path, strings.NewReader(c.body))
				r.Header = http.Header{"Authorization": {"gw"}, "Content-Type": {"application/json"}}
				w := httptest.NewRecorder()
				handler.ServeHTTP(w, r)
				if w.Code != http.StatusOK {
					b.Fatal(w.Body)
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*c.items), "ns/item")
		})
	}
}
