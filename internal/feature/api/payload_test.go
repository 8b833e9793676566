package api

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// fakeRecorder stores audit events.
type fakeRecorder struct {
	of   []ledger.Key
	acts []ledger.Action
	fail error
}

func (f *fakeRecorder) Record(_ context.Context, of ledger.Key, a *ledger.Action) (int64, error) {
	if f.fail != nil {
		return 0, f.fail
	}
	f.of, f.acts = append(f.of, of), append(f.acts, *a)
	return int64(len(f.acts)), nil
}

// TestPayload checks the payload's source, the download headers and the audit event.
func TestPayload(t *testing.T) {
	t.Parallel()
	b, kafka := setupWithRecords(t)
	recorder := &fakeRecorder{}
	acted := map[string]int{}
	b.cfg.Record, b.cfg.Acted = recorder, func(kind, outcome string) { acted[kind+" "+outcome]++ }
	b.handler = New(b.cfg)
	const bytes = "<script>alert(1)</script>\x00"
	omitted := func(why string) []string {
		return append(copyHeaders("SEEN", "acme:as4", "raw-ingest.as2/3/2", bytes), topics.HeaderPayload, why)
	}
	kafka.put(t, "duplicates/3/1", "acme:as4", bytes, copyHeaders("DRIFT", "acme:as4", "raw-ingest.as2/3/1", bytes)...)
	kafka.put(t, "duplicates/3/2", "acme:as4", "", omitted(topics.PayloadOmitted)...)
	kafka.put(t, "dead-letter/3/3", "acme:as4", "", append(copyHeaders("INVALID", "acme:as4", "raw-ingest.as2/3/2", bytes), topics.HeaderPayload, topics.PayloadReference)...)
	kafka.put(t, "duplicates/3/4", "acme:as4", "changed on the way", copyHeaders("SEEN", "acme:as4", "raw-ingest.as2/3/2", bytes)...)
	kafka.put(t, "raw-ingest.as2/3/2", "acme:as4", bytes, topics.HeaderKey, "1@x")
	get := func(place string) answer { return b.get(t, "/v1/sightings/payload?place="+place) }
	for place, from := range map[string]string{
		"duplicates/3/1": "duplicates/3/1", "duplicates/3/2": "raw-ingest.as2/3/2", "dead-letter/3/3": "raw-ingest.as2/3/2",
		"duplicates/3/4": "raw-ingest.as2/3/2", "raw-ingest.as2/3/2": "raw-ingest.as2/3/2",
	} {
		recorder.acts, recorder.of = nil, nil
		a := get(place)
		require.Equal(t, http.StatusOK, a.status, a.raw)
		require.Equal(t, bytes, a.raw)
		sum := sha256.Sum256([]byte(bytes))
		for name, want := range map[string]string{
			"Content-Type": "application/octet-stream", "X-Content-Type-Options": "nosniff", "Content-Security-Policy": "default-src 'none'; sandbox",
			"Cache-Control": "no-store", "X-Action-Id": "1", "X-Payload-Sha256": hex.EncodeToString(sum[:]),
		} {
			require.Equal(t, want, a.header.Get(name), name)
		}
		require.Regexp(t, `^attachment; filename="[A-Za-z0-9._-]+\.bin"$`, a.header.Get("Content-Disposition"))
		require.Equal(t, []string{"all", "payload", place}, []string{recorder.acts[0].Actor, recorder.acts[0].Kind, recorder.acts[0].Target})
		require.Equal(t, from, recorder.acts[0].Detail.(map[string]any)["from"])
		require.Equal(t, "acme:as4", recorder.of[0].Scope)
	}
	require.Equal(t, map[string]int{"payload done": 5}, acted)

	// The control: a topic that was made again has other bytes at the place.
	kafka.put(t, "raw-ingest.as2/3/2", "acme:as4", "another message", topics.HeaderKey, "1@x")
	recorder.acts = nil
	for _, place := range []string{"duplicates/3/2", "dead-letter/3/3", "duplicates/3/4"} {
		requireProblem(t, get(place), client.CodePayloadExpired)
	}
	kafka.fail["raw-ingest.as2/3/2"] = &records.AbsentError{Why: records.Gone}
	requireProblem(t, get("duplicates/3/2"), client.CodePayloadExpired)
	kafka.fail["raw-ingest.as2/3/2"] = records.ErrUnavailable
	requireProblem(t, get("duplicates/3/2"), client.CodeRecordsUnavailable)
	requireProblem(t, get("duplicates/3/404"), client.CodeNotFound)
	requireProblem(t, get("duplicates"), client.CodeQueryMalformed)
	require.Empty(t, recorder.acts, "nothing was handed out")

	recorder.fail = errors.Join(ledger.ErrUnavailable)
	requireProblem(t, get("duplicates/3/1"), client.CodeLedgerUnavailable)
	require.Equal(t, map[string]int{"payload done": 5, "payload refused": 6, "payload error": 2}, acted)
}

// TestPayloadKeepsTenantsApart expects 404 and no audit event for another tenant's payload.
func TestPayloadKeepsTenantsApart(t *testing.T) {
	t.Parallel()
	b, kafka := setupWithRecords(t)
	recorder := &fakeRecorder{}
	b.cfg.Record = recorder
	b.handler = New(b.cfg)
	kafka.put(t, "duplicates/3/1", "acme:as4", "x", copyHeaders("DRIFT", "acme:as4", "raw-ingest.as2/3/1", "x")...)
	kafka.put(t, "raw-ingest.as2/3/1", "acme:as4", "x", topics.HeaderKey, "1@x")
	kafka.put(t, "raw-ingest.as2/3/2", "no scope", "x", topics.HeaderKey, "1@x")
	out := map[string]bool{}
	for _, place := range []string{"duplicates/3/1", "raw-ingest.as2/3/1", "raw-ingest.as2/3/2", "duplicates/3/404"} {
		a := b.send(t, http.MethodGet, "/v1/sightings/payload?place="+place, "beta", "")
		requireProblem(t, a, client.CodeNotFound)
		out[a.body["detail"].(string)] = true
	}
	require.Equal(t, map[string]bool{hiddenDetail: true}, out)
	require.Empty(t, recorder.acts)
	require.Equal(t, http.StatusOK, b.send(t, http.MethodGet, "/v1/sightings/payload?place=duplicates/3/1", "all", "").status, "the control")
	requireProblem(t, b.send(t, http.MethodGet, "/v1/sightings/payload?place=duplicates/3/1", "auditor", ""), client.CodeAuthRole)
}
