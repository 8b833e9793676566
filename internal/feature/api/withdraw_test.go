package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// TestWithdraw checks that only the registering client and attempt can withdraw.
func TestWithdraw(t *testing.T) {
	t.Parallel()
	b := setup(t)
	withdraw := func(token, body string, headers ...string) answer {
		return b.send(t, http.MethodPost, "/v1/withdraw", token, body, headers...)
	}
	mine := `{"scope":"b2b","key":"1@x","attempt":"a"}`
	a := withdraw("gw", mine)
	require.Equal(t, http.StatusNotFound, a.status)
	requireProblem(t, a, client.CodeNotFound)

	fresh := b.check(t, "gw", requestBody(t, "scope", "b2b", "attempt", "a"))
	for token, body := range map[string]string{"two": strings.Replace(mine, "b2b", "acme:b2b", 1), "gw": strings.Replace(mine, `"a"`, `"b"`, 1)} {
		a = withdraw(token, body)
		require.Equal(t, http.StatusConflict, a.status)
		requireProblem(t, a, client.CodeNotYours)
	}
	a = withdraw("gw", `{"scope":"acme:as2","key":"hdr:1@x"}`, attemptHeader, "a") // the same key space
	require.Equal(t, http.StatusOK, a.status, a.raw)
	require.Equal(t, []any{fresh.body["id"], "acme:as2", "hdr:1@x", fresh.body["firstSeenAt"]}, []any{a.body["id"], a.body["scope"], a.body["key"], a.body["firstSeenAt"]})
	require.Equal(t, "NEW", b.check(t, "gw", requestBody(t, "scope", "b2b")).body["status"])

	for body, code := range map[string]string{
		`{"scope":"b2b","key":"1@x"}`:                         client.CodeAttempt,
		`{"scope":"b2b","attempt":"a"}`:                       rules.KeyEmpty,
		`{"scope":"b2b","key":"x","attempt":"a","reason":""}`: client.CodeUnknownMember,
		`{"scope":"b2b","key":"x","attempt":7}`:               client.CodeJSONMalformed,
		`{`:                                                   client.CodeJSONMalformed,
	} {
		requireProblem(t, withdraw("gw", body), code)
	}
	b.ledger.fail = ledger.ErrUnavailable
	requireProblem(t, withdraw("gw", mine), client.CodeLedgerUnavailable)
}

// TestWithdrawBehindKafka: nothing is taken back while records may be missing.
func TestWithdrawBehindKafka(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.ledger.fail = ledger.ErrBehind
	a := b.send(t, http.MethodPost, "/v1/withdraw", "gw", `{"scope":"as4","key":"1@x","attempt":"1"}`)
	requireProblem(t, a, client.CodeBehindKafka)
	require.Equal(t, "1", a.header.Get("Retry-After"))
}
