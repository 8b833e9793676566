package integration

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"dedupledger/integration/invariants"

	"github.com/stretchr/testify/require"
)

// asked gets a path of the API with a query, and its body.
func (f *filter) asked(t *testing.T, path string, query ...string) map[string]any {
	t.Helper()
	values := url.Values{}
	for i := 0; i+1 < len(query); i += 2 {
		values.Set(query[i], query[i+1])
	}
	code, text, err := f.get(t.Context(), path+"?"+values.Encode())
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, code, "%s %v: %s", path, query, text)
	var body map[string]any
	require.NoError(t, json.Unmarshal([]byte(text), &body))
	return body
}

func items(t *testing.T, body map[string]any) (all []map[string]any) {
	t.Helper()
	list, is := body["items"].([]any)
	require.True(t, is, "%v", body)
	for _, one := range list {
		all = append(all, one.(map[string]any))
	}
	return all
}

// TestAskTheLedger: what a real filter made of four records is found by a real
// server: by key, in all flows, by prefix and by payload; its history, what waits for
// a person, the accounts; and a DRIFT is dismissed, once.
func TestAskTheLedger(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f := b.serve(t)
	b.start(t, 0)
	b.produce(t, invariants.Order("acme:edifact", "77001", 5), invariants.Order("acme:edifact", "77001", 5), invariants.Order("acme:edifact", "77001", 6),
		invariants.CutOrder("acme:edifact", "77002"), invariants.Order("beta:edifact", "77001", 5))
	b.awaitOutputs(t)

	key := ask[string](t, b, `select key from dedup_ledger where scope = 'acme:edifact'`)
	hash := ask[string](t, b, `select encode(payload_sha256, 'hex') from dedup_ledger where scope = 'acme:edifact'`)
	one := items(t, f.asked(t, "/v1/registrations", "scope", "acme:edifact", "key", key))
	require.Len(t, one, 1)
	require.EqualValues(t, 2, one[0]["retryCount"])
	require.EqualValues(t, 1, one[0]["driftCount"])
	require.Equal(t, "kafka", one[0]["origin"].(map[string]any)["gate"])
	require.Equal(t, "0", one[0]["origin"].(map[string]any)["offset"], "as text: JSON's numbers end at 2^53")
	require.Len(t, items(t, f.asked(t, "/v1/registrations", "key", key)), 2, "both tenants: nobody set tokens")
	require.Len(t, items(t, f.asked(t, "/v1/registrations", "payloadSha256", hash)), 2)
	require.Len(t, items(t, f.asked(t, "/v1/registrations", "scope", "acme:edifact", "keyPrefix", key[:len(key)-5])), 1)
	require.Len(t, items(t, f.asked(t, "/v1/history", "scope", "acme:edifact", "key", key)), 3, "the row and two repeats")
	open := items(t, f.asked(t, "/v1/sightings", "state", "open"))
	require.Len(t, open, 2, "a DRIFT and an INVALID wait")
	require.Equal(t, []any{}, f.asked(t, "/v1/sightings", "groupBy", "key", "minRepeats", "3")["groups"])
	require.Len(t, f.asked(t, "/v1/sightings", "groupBy", "key", "minRepeats", "2")["groups"], 1)

	server := []string{"DEDUP_SERVER=" + f.url}
	words := b.command(t, server, "explain", "acme:edifact", key)
	t.Logf("dedup explain:\n%s", words)
	for _, word := range []string{"NEW", "SEEN", "DRIFT", "next copy"} {
		require.Contains(t, words, word)
	}
	require.Contains(t, b.command(t, server, "search", key, "--scope", "acme:edifact"), key)
	accounts := b.csv(t, f, "report", "--tenant", "acme", "--by", "day")
	for column, want := range map[string]int{"in.count": 4, "new.count": 1, "seen.count": 1, "drift.count": 1, "invalid.count": 1} {
		require.Equal(t, want, total(t, accounts[column]), column) // midnight may lie between them
	}

	place := ask[string](t, b, `select format('%s/%s/%s', p.topic, s.origin_partition, s.origin_offset) from dedup_sighting s
		join dedup_position p on p.topic_id = s.origin_topic and p.partition = s.origin_partition where s.status = 'DRIFT'`)
	dismiss := func(body map[string]any) answered {
		a, err := f.post(context.WithoutCancel(t.Context()), "/v1/dismiss", "", body)
		require.NoError(t, err)
		return a
	}
	require.Equal(t, "reason.missing", dismiss(map[string]any{"places": []string{place}}).verdict())
	dry := dismiss(map[string]any{"places": []string{place}, "reason": "INC-88", "dryRun": true})
	require.Equal(t, http.StatusOK, dry.status, "%v", dry.body)
	require.Len(t, items(t, f.asked(t, "/v1/sightings", "state", "open")), 2, "a dry run changes nothing")
	first := dismiss(map[string]any{"places": []string{place}, "reason": "INC-88"})
	again := dismiss(map[string]any{"places": []string{place}, "reason": "INC-88"})
	require.Equal(t, http.StatusOK, first.status, "%v", first.body)
	require.Equal(t, first.body["action"], again.body["action"], "twice is once")
	require.Len(t, items(t, f.asked(t, "/v1/sightings", "state", "open")), 1)
	require.Len(t, items(t, f.asked(t, "/v1/actions", "kind", "dismiss")), 1)
	require.Equal(t, first.body["action"], f.asked(t, "/v1/actions/"+fmt.Sprint(first.body["action"]))["id"])
}
