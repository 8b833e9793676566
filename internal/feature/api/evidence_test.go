package api

import (
	"context"
	"crypto/sha256"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// FindPayload returns any output with the hash.
func (f *fakeRecords) FindPayload(_ context.Context, sum [32]byte, _ []records.Arrival) (*records.Record, error) {
	for _, rec := range f.at {
		if rec.Kind != topics.KindRaw && sha256.Sum256(rec.Value) == sum {
			return rec, nil
		}
	}
	if err := f.fail["search"]; err != nil {
		return nil, err
	}
	return nil, records.ErrNotKept
}

// withDrift has a DRIFT at raw-ingest.as2/3/2, and its original only in clean.
func withDrift(t *testing.T) (*testBundle, *fakeRecords, *fakeRecorder) {
	t.Helper()
	b, kafka := setupWithRecords(t)
	recorder := &fakeRecorder{}
	b.cfg.Record = recorder
	b.handler = New(b.cfg)
	row := accepted(1, "amount 5")
	drift := repeat(2, ledger.Drift, "amount 6", row)
	b.recorded(nil, []ledger.RecordEvent{*drift}, ledger.Event{Row: row}, ledger.Event{Record: drift})
	kafka.put(t, "raw-ingest.as2/3/2", "acme:as4", "amount 6", topics.HeaderKey, "1@x")
	kafka.put(t, ledger.TopicID{1}.String()+"/3/1", "acme:as4", "another message").Kind = topics.KindRaw
	kafka.put(t, "clean.as2/3/9", "acme:as4", "amount 5")
	kafka.put(t, "duplicates/3/9", "acme:as4", "amount 6")
	return b, kafka, recorder
}

func TestDiffFindsTheOriginal(t *testing.T) {
	t.Parallel()
	b, kafka, recorder := withDrift(t)
	const path = "/v1/diff?place=raw-ingest.as2/3/2&original=auto"
	a := b.get(t, path)
	require.Equal(t, "Line 1 amount 5 → amount 6", a.body["summary"], a.raw)
	require.Equal(t, "clean.as2/3/9", a.body["original"].(map[string]any)["from"])
	require.NotContains(t, a.body, "incomplete")
	require.Len(t, recorder.acts, 2)

	delete(kafka.at, "clean.as2/3/9")
	for err, want := range map[error]string{records.ErrNotKept: "has expired", records.ErrSearchLimit: "its limit", records.ErrUnavailable: "Kafka is unavailable"} {
		kafka.fail["search"] = err
		a = b.get(t, path)
		require.Equal(t, true, a.body["incomplete"], a.raw)
		require.Contains(t, a.raw, want)
	}
}

func TestEvidence(t *testing.T) {
	t.Parallel()
	b, _, recorder := withDrift(t)
	const path = "/v1/evidence?scope=acme:as4&key=1@x"
	withoutContent := func(token, why string) {
		a := b.send(t, http.MethodGet, path, token, "")
		require.Equal(t, "false", a.header.Get("X-Evidence-Complete"), a.raw)
		require.Contains(t, a.raw, why)
		require.NotContains(t, a.raw, "amount")
		require.Empty(t, recorder.acts)
	}
	withoutContent("auditor", "may not see the content")
	recorder.fail = ledger.ErrUnavailable
	withoutContent("all", "could not be read")
	recorder.fail = nil

	for i, path := range []string{path, "/v1/evidence?place=raw-ingest.as2/3/2"} {
		a := b.get(t, path)
		require.Equal(t, []string{"true", "text/html; charset=utf-8", "no-store"}, []string{a.header.Get("X-Evidence-Complete"), a.header.Get("Content-Type"), a.header.Get("Cache-Control")}, a.raw)
		require.Contains(t, a.header.Get("Content-Security-Policy"), "default-src 'none'")
		require.Contains(t, a.raw, "<ins>6</ins>")
		require.Len(t, recorder.acts, 2*(i+1))
	}
	requireProblem(t, b.send(t, http.MethodGet, "/v1/evidence?place=raw-ingest.as2/3/2", "beta", ""), client.CodeNotFound)
	requireProblem(t, b.get(t, "/v1/evidence?key=1@x"), client.CodeQueryMalformed)
	b.recorded(nil, nil)
	requireProblem(t, b.get(t, path), client.CodeNotFound)
}
