package integration

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/integration/invariants"
	"dedupledger/integration/proxy"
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

	place := ask[string](t, b, `select format('%s/%s/%s', p.topic, s.origin_partition, s.origin_offset) from dedup_event s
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

// Redis and PostgreSQL agree on a Kafka record, and a lookup leaves no trace.
func TestLookupOfKafkaRecords(t *testing.T) {
	t.Parallel()
	server, cache := ownRedis(t)
	b := newBundle(t, setup{Redis: server.Addr(), Partitions: 1})
	f, api := b.start(t, 0, patient), b.serve(t, patient)
	m := order("acme:edifact", "1", 5)
	b.produce(t, m)
	b.storedFacts(t, cache, 1)
	f.term(t)
	lookup := func() answered {
		a, err := api.post(t.Context(), "/v1/lookup", "", map[string]any{"scope": m.Key, "keys": []string{m.Want.Key}})
		require.NoError(t, err)
		return a
	}
	result := func() map[string]any { return lookup().body["results"].([]any)[0].(map[string]any) }
	want := result()
	require.Equal(t, []any{true, "hot"}, []any{want["found"], want["answeredBy"]})
	require.NoError(t, cache.FlushAll(t.Context()).Err())
	want["answeredBy"] = "cold"
	require.Equal(t, want, result())

	b.asOwner(t, `update dedup_position set known_by = 'another server'`)
	require.Equal(t, client.CodeBehindKafka, lookup().body["code"])
	api.term(t)
	b.storedFacts(t, cache, 0)
	require.Equal(t, 1, ask[int](t, b, `select sum(count)::int from dedup_hour`))
}

// awaitStatus returns the first status that has a finding of this area and level.
func (f *filter) awaitStatus(t *testing.T, area, level string) (s client.Findings) {
	t.Helper()
	var body string
	f.await(t, func() string { return area + " is not " + level + ": " + body }, func() bool {
		s = client.Findings{}
		_, body, _ = f.get(t.Context(), "/v1/status")
		return json.Unmarshal([]byte(body), &s) == nil && slices.ContainsFunc(s.Items, func(x client.Finding) bool { return x.Area == area && x.Level == level })
	})
	return s
}

// TestStatusDescribesTheInstallation asks `dedup serve`, which filters nothing itself.
func TestStatusDescribesTheInstallation(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	database, err := url.Parse(b.db.AppURL)
	require.NoError(t, err)
	link, err := proxy.Listen("127.0.0.1:0")
	require.NoError(t, err)
	link.Serve(database.Host, func() (requests, responses proxy.Pipe) { return proxy.Copy, proxy.Copy })
	cut := sync.OnceFunc(link.Close)
	t.Cleanup(cut)
	database.Host = link.Addr()
	server := b.serve(t, "DEDUP_KAFKA_BROKERS="+b.entry(), "DEDUP_POSTGRES_URL="+database.String())

	// Aborted records and markers are no backlog, although no consumer commits past them.
	f := b.start(t, 0)
	b.produceTransaction(t, true, order("acme:edifact", "1", 5))
	b.produceTransaction(t, false, order("acme:edifact", "2", 5), order("acme:edifact", "3", 5))
	b.awaitOutputs(t)
	s := server.awaitStatus(t, "Filters", client.LevelOK)
	require.Len(t, s.Group.Members, 2)
	require.Equal(t, []client.TopicLag{{Topic: b.raw[0]}}, s.Lag)
	require.Contains(t, b.command(t, []string{"DEDUP_SERVER=" + server.url}, "status"), "No record is waiting")

	b.leave(t, f)
	f.term(t)
	waiting := slices.Repeat([]message{order("acme:edifact", "4", 5)}, 50)
	waiting[0].Time = time.Now().Add(-2 * time.Hour)
	waiting[0].Key = "archive:edifact"
	b.produce(t, waiting...)
	require.Regexp(t, `offsets behind.* archive:edifact`, b.try(t, nil, "doctor", "-o", "json").stdout)

	// PostgreSQL forgets the first record, as after a restore.
	require.Nil(t, s.Recovery)
	b.asOwner(t, `update dedup_position set d_offset = 0, w_offset = 0`)
	s = server.awaitStatus(t, "Recovery", client.LevelWarn)
	require.Equal(t, &client.RecoveryProgress{Offsets: 1, Partitions: 1}, s.Recovery)

	cut()
	server.awaitStatus(t, "PostgreSQL", client.LevelFail)
	server.awaitStatus(t, "Lag", client.LevelWarn)
	s = server.awaitStatus(t, "Filters", client.LevelFail)
	require.Empty(t, s.Group.Members)
	require.Equal(t, []any{int64(50), b.raw[0] + "/0/5"}, []any{s.Lag[0].Offsets, s.Lag[0].Oldest})
	require.GreaterOrEqual(t, s.Lag[0].OldestSeconds, 7199.0)
	r := b.try(t, []string{"DEDUP_SERVER=" + server.url}, "status")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.stdout, "No filter is running")
	require.Equal(t, "archive:edifact", s.Lag[0].OldestScope)
	require.Contains(t, r.stdout, "belongs to archive:edifact")
}
