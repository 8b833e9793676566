package api

import (
	"context"
	"encoding/json"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/ledger"
)

func (f *fakeLedger) lookup(_ context.Context, keys []ledger.LiveKey, fresh bool) ([]ledger.LiveRow, error) {
	rows := make([]ledger.LiveRow, len(keys))
	for i, k := range keys {
		if row := f.rows[[2]string{k.Scope, k.Key.Key}]; row != nil {
			rows[i] = ledger.LiveRow{ID: uuid.Max, FirstSeenAt: row.entry.FirstSeenAt, ExpiresAt: row.entry.ExpiresAt, Hot: !fresh}
		}
	}
	return rows, f.fail
}

func TestLookup(t *testing.T) {
	t.Parallel()
	b := setup(t, func(c *Config) { c.BatchLimit = 4 })
	b.check(t, "gw", requestBody(t, "scope", "acme:b2b", "key", "k", "ttlSeconds", 60))
	const good = `{"scope":"acme:as2","keys":["k","other"]}`
	require.JSONEq(t, `{"results":[{"found":true,"id":"`+uuid.Max.String()+`","firstSeenAt":"2026-11-29T14:02:11.480Z",
		"expiresAt":"2026-11-29T14:03:11.480Z","answeredBy":"hot"},{"found":false,"answeredBy":"cold"}]}`,
		b.send(t, http.MethodPost, lookupPath, "auditor", good).raw, "the flows share a namespace")
	require.JSONEq(t, `{"results":[]}`, b.send(t, http.MethodPost, lookupPath, "auditor", `{"scope":"as2","keys":[]}`).raw)
	requireProblem(t, b.send(t, http.MethodPost, lookupPath, "gw", good), client.CodeAuthRole)

	for body, want := range map[string][2]string{
		`[]`:                                    {client.CodeJSONMalformed, "must be an object"},
		`{"keys":["k"]}`:                        {client.CodeScopeMalformed, "body.scope"},
		`{"scope":"acme:a"}`:                    {client.CodeJSONMalformed, "body.keys"},
		`{"scope":"acme:a","key":"k"}`:          {client.CodeUnknownMember, "body.key"},
		`{"scope":"acme:a","keys":["k",1]}`:     {client.CodeJSONMalformed, "body.keys[1]"},
		`{"scope":"acme:a","keys":["k"," "]}`:   {client.CodeKeyEmpty, "body.keys[1]"},
		"{\"keys\":[\"M\xfcller/1\"]}":          {client.CodeJSONMalformed, "Unicode"},
		`{"scope":"acme:a","keys":["\ud800"]}`:  {client.CodeJSONMalformed, "Unicode"},
		`{"scope":"other:a","keys":["k"]}`:      {"flow.unknown", "body.scope"},
		`{"scope":"acme:a","keys":[1,2,3,4,5]}`: {client.CodeTooLarge, "at most 4"},
	} {
		a := b.send(t, http.MethodPost, lookupPath, "all", body)
		requireProblem(t, a, want[0])
		require.Contains(t, a.raw, want[1])
	}
	for err, code := range map[error]string{ledger.ErrUnavailable: client.CodeLedgerUnavailable, ledger.ErrBehind: client.CodeBehindKafka} {
		b.ledger.fail = err
		requireProblem(t, b.send(t, http.MethodPost, lookupPath, "all", good), code)
	}
}

func TestBatchEncodingEqualsEncodingJSON(t *testing.T) {
	t.Parallel()
	require.Equal(t, 17, reflect.TypeFor[client.Verdict]().NumField(), "add new fields to encode.go")
	require.Equal(t, 6, reflect.TypeFor[client.LookupResult]().NumField(), "add new fields to encode.go")
	batch := client.BatchResponse{Results: []client.BatchResult{
		{Problem: newProblem(client.CodeKeyEmpty, "x")},
		{Verdict: &client.Verdict{Reason: "alias"}},
		{Verdict: &client.Verdict{FirstSHA256: hashA}},
		{Verdict: &client.Verdict{Process: new(true), Facts: client.Facts{Format: "ubl"}}},
	}}
	lookup := client.LookupResponse{Results: []client.LookupResult{{AnsweredBy: answeredCold}}}
	for n := range 1000 {
		at := client.Time(testNow().Add(time.Duration(n) * time.Millisecond).In(time.FixedZone("", 3600)))
		batch.Results = append(batch.Results, client.BatchResult{Verdict: &client.Verdict{
			Status: "SEEN", RetryCount: int64(n), PayloadHashDrift: n%2 == 0, FirstSeenAt: at, ID: uuid.Max, Scope: "a:b",
			LedgerScope: strings.Repeat("a:c", n%2), Key: string(rune(n)), AnsweredBy: answeredHot, SameAttempt: n%3 == 0,
		}})
		lookup.Results = append(lookup.Results, client.LookupResult{Found: true, ID: uuid.Max, FirstSeenAt: at, ExpiresAt: client.Time(testNow())})
	}
	for _, body := range []any{batch, lookup} {
		var want, got strings.Builder
		require.NoError(t, json.NewEncoder(&want).Encode(body))
		require.NoError(t, jsonFormats()["json"].Marshal(&got, body))
		require.Equal(t, want.String(), got.String())
	}
}
