package api

import (
	"crypto/sha256"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// setupWithRecords returns a server with fake Kafka records and the filter's real evaluator.
func setupWithRecords(t *testing.T) (*testBundle, *fakeRecords) {
	t.Helper()
	kafka := &fakeRecords{fail: map[string]error{}}
	b := setup(t, func(c *Config) {
		c.Records = kafka
		c.Judge = &decode.Evaluator{Router: testRouter(t), Keyer: rules.NewKeyer(c.Flows.Set), MaxRecord: 1 << 20}
		c.Auth.(fakeAuth)["beta"] = auth.Client{Name: "beta", Tenants: bound(t, "beta"), Roles: auth.Roles()}
	})
	return b, kafka
}

func originAt(offset int64) ledger.Origin {
	return ledger.Origin{Ingress: ledger.IngressKafka, Topic: ledger.TopicID{1}, Partition: 3, Epoch: 2, Offset: offset}
}

// accepted is the row of the record at an offset, with that payload.
func accepted(offset int64, payload string) *ledger.Found {
	f := fakeFound()
	f.Scope, f.Key, f.Flow = "acme:as4", "hdr:1@x", "as4"
	f.Origin, f.PayloadSHA256 = originAt(offset), sha256.Sum256([]byte(payload))
	f.FirstSeenAt, f.ExpiresAt = time.Now().UTC().Add(-time.Hour), time.Now().UTC().Add(time.Hour)
	return &f
}

func repeat(offset int64, v ledger.Verdict, payload string, of *ledger.Found) *ledger.RecordEvent {
	return &ledger.RecordEvent{
		SeenAt: of.FirstSeenAt.Add(time.Minute), Scope: of.Scope, Key: of.Key, Flow: "as4", Verdict: v, Topic: "raw-ingest.as2",
		Origin: originAt(offset), PayloadSHA256: sha256.Sum256([]byte(payload)), RowKey: of.Key, RowFirstSeenAt: of.FirstSeenAt,
	}
}

func (b *testBundle) recorded(rows []ledger.Found, sightings []ledger.RecordEvent, events ...ledger.Event) {
	b.ask.asked = nil
	b.ask.at = &ledger.At{Rows: rows, Events: sightings}
	b.ask.past = &ledger.History{Events: events}
}

func explainedPlace(t *testing.T, a answer) (out map[string]any, words string) {
	t.Helper()
	require.Equal(t, http.StatusOK, a.status, a.raw)
	out = a.body["place"].(map[string]any)
	for _, w := range out["words"].([]any) {
		words += w.(string) + "\n"
	}
	return out, words
}

func today(out map[string]any) []any {
	t := out["today"].(map[string]any)
	return []any{t["status"], t["differs"]}
}

// TestExplainARawPlace compares the current rules' verdict with the recorded one.
func TestExplainARawPlace(t *testing.T) {
	t.Parallel()
	b, kafka := setupWithRecords(t)
	key := []string{topics.HeaderKey, "1@x"}
	kafka.put(t, "raw-ingest.as2/3/1", "acme:as4", "one", key...)
	kafka.put(t, "raw-ingest.as2/3/2", "acme:as4", "one", key...)
	kafka.put(t, "raw-ingest.as2/3/3", "acme:as4", "two", key...)
	kafka.put(t, "raw-ingest.as2/3/4", "acme:as4", "no message at all")
	row := accepted(1, "one")
	first := ledger.Event{At: row.FirstSeenAt, Row: row}
	ask := func(offset string) (map[string]any, string) {
		return explainedPlace(t, b.get(t, "/v1/explain?place=raw-ingest.as2/3/"+offset))
	}

	b.recorded([]ledger.Found{*row}, nil, first)
	out, words := ask("1")
	require.Equal(t, []any{"NEW", "raw-ingest.as2/3/1"}, []any{out["status"], out["place"]})
	require.Equal(t, []any{"NEW", false}, today(out))
	require.Contains(t, words, "NEW: the ledger has no registration of this key in acme:as4 before it; raw-ingest.as2/3/1 registered it")
	require.Contains(t, words, "Its clean record is committed.\nUnder the current rules it is NEW, with the key hdr:1@x, as recorded.")
	q := b.ask.asked[0].(*ledger.AtQuery)
	require.Equal(t, []ledger.Key{{Scope: "acme:as4", Key: "hdr:1@x", Window: rules.DefaultWindow}}, q.Keys)
	require.Equal(t, ledger.TopicID{1}.String(), q.Address.Topic, "by the id: the name may have been another's")

	b.recorded(nil, []ledger.RecordEvent{*repeat(2, ledger.Seen, "one", row)}, first)
	out, words = ask("2")
	require.Equal(t, []any{"SEEN", false}, today(out))
	require.Contains(t, words, "SEEN: raw-ingest.as2/3/2 is a duplicate of raw-ingest.as2/3/1")
	b.recorded(nil, []ledger.RecordEvent{*repeat(3, ledger.Drift, "two", row)}, first)
	out, words = ask("3")
	require.Equal(t, []any{"DRIFT", false}, today(out))
	require.Contains(t, words, "differs from")

	invalid := repeat(4, ledger.Invalid, "no message at all", row)
	invalid.Key, invalid.RowKey, invalid.RowFirstSeenAt, invalid.Reason, invalid.State = "", "", time.Time{}, "key.not_found", "open"
	b.recorded(nil, []ledger.RecordEvent{*invalid})
	out, words = ask("4")
	require.Equal(t, []any{"INVALID", "key.not_found"}, []any{out["status"], out["reason"]})
	require.Equal(t, []any{"INVALID", false}, today(out))
	require.Contains(t, words, "INVALID key.not_found: raw-ingest.as2/3/4 was not accepted. It awaits a decision.")
	require.Contains(t, words, "Extractor results: header: ")

	// The control: what is recorded and what the rules say now are compared.
	b.recorded(nil, []ledger.RecordEvent{*repeat(3, ledger.Seen, "two", row)}, first)
	out, words = ask("3")
	require.Equal(t, []any{"DRIFT", true}, today(out))
	require.Contains(t, words, "which is not what is recorded")
	b.recorded(nil, []ledger.RecordEvent{*repeat(2, ledger.Seen, "one", row)})
	out, words = ask("2")
	require.Equal(t, []any{"SEEN", false}, today(out), "its row is gone")
	require.Contains(t, words, "row was removed")
	b.recorded(nil, nil)
	out, words = ask("2")
	require.NotContains(t, out, "status")
	require.Equal(t, []any{"NEW", false}, today(out))
	require.Contains(t, words, "The ledger has no entry for raw-ingest.as2/3/2")

	// Of another topic that had the name.
	other := *row
	other.Origin.Topic = ledger.TopicID{9}
	b.recorded([]ledger.Found{other}, nil, first)
	out, _ = ask("1")
	require.NotContains(t, out, "status")
}

// TestExplainACopy follows an output record to its raw record, or falls back on its headers.
func TestExplainACopy(t *testing.T) {
	t.Parallel()
	b, kafka := setupWithRecords(t)
	row := accepted(1, "one")
	first := ledger.Event{At: row.FirstSeenAt, Row: row}
	kafka.put(t, "raw-ingest.as2/3/2", "acme:as4", "one", topics.HeaderKey, "1@x")
	kafka.put(t, "duplicates/3/9", "acme:as4", "one", copyHeaders("SEEN", "acme:as4", "raw-ingest.as2/3/2", "one")...)
	b.recorded(nil, []ledger.RecordEvent{*repeat(2, ledger.Seen, "one", row)}, first)
	out, words := explainedPlace(t, b.get(t, "/v1/explain?place=duplicates/3/9"))
	require.Equal(t, []any{"SEEN", false}, today(out))
	require.Equal(t, map[string]any{"place": "duplicates/3/9", "status": "SEEN"}, out["copy"])
	require.Contains(t, words, "Its copy is duplicates/3/9.")

	// In this order: a record that is gone stays gone.
	for _, step := range []struct {
		why    string
		change func()
	}{
		{"the topic was recreated", func() { kafka.put(t, "raw-ingest.as2/3/2", "acme:as4", "other", topics.HeaderKey, "1@x") }},
		{"has expired", func() { kafka.fail["raw-ingest.as2/3/2"] = &records.AbsentError{Why: records.Gone, Start: 5} }},
	} {
		step.change()
		out, words = explainedPlace(t, b.get(t, "/v1/explain?place=duplicates/3/9"))
		require.Equal(t, "SEEN", out["status"])
		require.NotContains(t, out, "today")
		require.Contains(t, words, "The raw record was not read: ")
		require.Contains(t, words, step.why)
	}
	q := b.ask.asked[len(b.ask.asked)-2].(*ledger.AtQuery)
	require.Equal(t, []any{"raw-ingest.as2", []ledger.Key{{Scope: "acme:as4", Key: "hdr:1@x"}}}, []any{q.Address.Topic, q.Keys})

	// Of a dead letter the copy's bytes are judged.
	kafka.put(t, "dead-letter/3/1", "acme:as4", "no message", copyHeaders("INVALID", "acme:as4", "raw-ingest.as2/3/2", "no message")...)
	invalid := repeat(2, ledger.Invalid, "no message", row)
	invalid.Key, invalid.RowKey, invalid.Reason = "", "", "edifact.no_unz"
	b.recorded(nil, []ledger.RecordEvent{*invalid})
	out, words = explainedPlace(t, b.get(t, "/v1/explain?place=dead-letter/3/1"))
	require.Equal(t, []any{"INVALID", true}, today(out), "no rule finds edifact here")
	require.Contains(t, words, "evaluated from the output record")
}

// TestExplainWithoutTheRecord explains expired records and API requests from the ledger.
func TestExplainWithoutTheRecord(t *testing.T) {
	t.Parallel()
	b, kafka := setupWithRecords(t)
	kafka.fail["raw-ingest.as2/3/2"] = &records.AbsentError{Why: records.Gone, Start: 5}
	row := accepted(1, "one")
	b.recorded(nil, []ledger.RecordEvent{*repeat(2, ledger.Seen, "one", row)}, ledger.Event{At: row.FirstSeenAt, Row: row})
	out, words := explainedPlace(t, b.get(t, "/v1/explain?place=raw-ingest.as2/3/2&since=2026-11-01T00:00:00Z"))
	require.Equal(t, "SEEN", out["status"])
	require.Contains(t, words, "The raw record was not read: the record has expired")
	require.Equal(t, "2026-11-01", b.ask.asked[0].(*ledger.AtQuery).Since.Format("2006-01-02"))
	out, _ = explainedPlace(t, b.get(t, "/v1/explain?place=api:gw/sqs/1"))
	require.Equal(t, "SEEN", out["status"])
	require.Equal(t, ledger.RecordAddress{Client: "gw", Attempt: "sqs/1", Text: "api:gw/sqs/1"}, b.ask.asked[len(b.ask.asked)-2].(*ledger.AtQuery).Address)

	b.recorded(nil, nil)
	b.ask.at.Unfinished = true
	a := b.get(t, "/v1/explain?place=raw-ingest.as2/3/2")
	requireProblem(t, a, client.CodeNotFound)
	require.Contains(t, a.raw, "narrow since and until")
	requireProblem(t, b.get(t, "/v1/explain?place=raw-ingest.as2/3/7"), client.CodeNotFound)
	kafka.fail["raw-ingest.as2/3/8"] = records.ErrUnavailable
	requireProblem(t, b.get(t, "/v1/explain?place=raw-ingest.as2/3/8"), client.CodeRecordsUnavailable)
	b.ask.fail = ledger.ErrTimeout
	requireProblem(t, b.get(t, "/v1/explain?place=raw-ingest.as2/3/2"), client.CodeSearchTimeout)
}

// TestExplainKeepsTenantsApart checks that another tenant's record looks exactly like a missing one.
func TestExplainKeepsTenantsApart(t *testing.T) {
	t.Parallel()
	b, kafka := setupWithRecords(t)
	kafka.put(t, "raw-ingest.as2/3/1", "acme:as4", "one", topics.HeaderKey, "1@x")
	kafka.put(t, "raw-ingest.as2/3/2", "not a scope", "one", topics.HeaderKey, "1@x")
	kafka.put(t, "duplicates/3/1", "acme:as4", "one", copyHeaders("SEEN", "acme:as4", "raw-ingest.as2/3/1", "one")...)
	// A copy that names this tenant does not open another's raw record.
	kafka.put(t, "duplicates/3/2", "beta:as4", "one", copyHeaders("SEEN", "beta:as4", "raw-ingest.as2/3/1", "one")...)
	b.ask.asked = nil
	out := map[string]bool{}
	for _, place := range []string{"raw-ingest.as2/3/1", "raw-ingest.as2/3/2", "duplicates/3/1", "duplicates/3/2", "raw-ingest.as2/3/404", "duplicates/3/404"} {
		a := b.send(t, http.MethodGet, "/v1/explain?place="+place, "beta", "")
		requireProblem(t, a, client.CodeNotFound)
		out[a.body["detail"].(string)] = true
	}
	require.Equal(t, map[string]bool{hiddenDetail: true}, out)
	require.Empty(t, b.ask.asked)
	a := b.send(t, http.MethodGet, "/v1/explain?place=raw-ingest.as2/3/1", "auditor", "")
	require.Equal(t, http.StatusOK, a.status, "the control: %s", a.raw)
}

func TestExplainShowsAMalformedRecordKey(t *testing.T) {
	t.Parallel()
	for key, want := range map[string]string{
		"as4":                     `The record key is "as4"`,
		"\x1b[2J\xff":             `The record key is "\x1b[2J\xff"`,
		"":                        "The record has no scope (see topics.scope_from)",
		strings.Repeat("a", 5000): `The record key has 5000 bytes and starts with "` + strings.Repeat("a", 100) + `"`,
	} {
		b, kafka := setupWithRecords(t)
		kafka.put(t, "raw-ingest.as2/3/1", key, "one")
		b.recorded(nil, []ledger.RecordEvent{{Scope: ledger.UnreadableScope, Verdict: ledger.Invalid, Reason: topics.CodeScopeMalformed, Origin: originAt(1)}})
		const path = "/v1/explain?place=raw-ingest.as2/3/1"
		_, words := explainedPlace(t, b.get(t, path))
		require.Contains(t, words, want+"; expected tenant:flow")
		requireProblem(t, b.send(t, http.MethodGet, path, "beta", ""), client.CodeNotFound)

		kafka.fail["raw-ingest.as2/3/1"] = &records.AbsentError{Why: records.Gone}
		_, words = explainedPlace(t, b.get(t, path))
		require.Contains(t, words, "scope was malformed; expected tenant:flow")
	}
}
