package api

import (
	"crypto/sha256"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/internal/records"
	"dedupledger/internal/rules"
	"dedupledger/ledger"
	"dedupledger/processor"
	"dedupledger/topics"
)

// placed is a service with records, whose Judge is the filter's own.
func placed(t *testing.T) (*testBundle, *fakeRecords) {
	t.Helper()
	kafka := &fakeRecords{fail: map[string]error{}}
	b := setup(t, func(c *Config) {
		c.Records = kafka
		c.Judge = &processor.Again{Router: testRouter(t), Keyer: rules.NewKeyer(c.Flows.Set), MaxRecord: 1 << 20}
		c.Auth.(fakeAuth)["beta"] = auth.Client{Name: "beta", Tenants: bound(t, "beta"), Roles: auth.Roles()}
	})
	return b, kafka
}

func originAt(offset int64) ledger.Origin {
	return ledger.Origin{Gate: ledger.GateKafka, Topic: ledger.TopicID{1}, Partition: 3, Epoch: 2, Offset: offset}
}

// accepted is the row of the record at an offset, with that payload.
func accepted(offset int64, payload string) *ledger.Found {
	f := fakeFound()
	f.Scope, f.Key, f.Flow = "acme:as4", "hdr:1@x", "as4"
	f.Origin, f.PayloadSHA256 = originAt(offset), sha256.Sum256([]byte(payload))
	f.FirstSeenAt, f.ExpiresAt = time.Now().UTC().Add(-time.Hour), time.Now().UTC().Add(time.Hour)
	return &f
}

func repeat(offset int64, v ledger.Verdict, payload string, of *ledger.Found) *ledger.Sighting {
	return &ledger.Sighting{
		SeenAt: of.FirstSeenAt.Add(time.Minute), Scope: of.Scope, Key: of.Key, Flow: "as4", Verdict: v, Topic: "raw-ingest.as2",
		Origin: originAt(offset), PayloadSHA256: sha256.Sum256([]byte(payload)), RowKey: of.Key, RowFirstSeenAt: of.FirstSeenAt,
	}
}

func (b *testBundle) recorded(rows []ledger.Found, sightings []ledger.Sighting, events ...ledger.Event) {
	b.ask.asked = nil
	b.ask.at, b.ask.past = &ledger.At{Rows: rows, Sightings: sightings}, &ledger.History{Events: events}
}

func explainedPlace(t *testing.T, a answer) (told map[string]any, words string) {
	t.Helper()
	require.Equal(t, http.StatusOK, a.status, a.raw)
	told = a.body["place"].(map[string]any)
	for _, w := range told["words"].([]any) {
		words += w.(string) + "\n"
	}
	return told, words
}

func today(told map[string]any) []any {
	t := told["today"].(map[string]any)
	return []any{t["status"], t["differs"]}
}

// TestExplainARawPlace: the chain runs again, the decision is made again by the row as it
// is, and is compared with what is recorded.
func TestExplainARawPlace(t *testing.T) {
	t.Parallel()
	b, kafka := placed(t)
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
	told, words := ask("1")
	require.Equal(t, []any{"NEW", "raw-ingest.as2/3/1"}, []any{told["status"], told["place"]})
	require.Equal(t, []any{"NEW", false}, today(told))
	require.Contains(t, words, "NEW: the ledger has no registration of this key in acme:as4 before it; raw-ingest.as2/3/1 (epoch 2) registered it")
	require.Contains(t, words, "Its clean record is committed.\nBy the rules of now it is NEW, by the key hdr:1@x, as recorded.")
	q := b.ask.asked[0].(*ledger.AtQuery)
	require.Equal(t, []ledger.Key{{Scope: "acme:as4", Key: "hdr:1@x", Window: rules.DefaultWindow}}, q.Keys)
	require.Equal(t, ledger.TopicID{1}.String(), q.Place.Topic, "by the id: the name may have been another's")

	b.recorded(nil, []ledger.Sighting{*repeat(2, ledger.Seen, "one", row)}, first)
	told, words = ask("2")
	require.Equal(t, []any{"SEEN", false}, today(told))
	require.Contains(t, words, "SEEN: raw-ingest.as2/3/2 (epoch 2) is a repeat of raw-ingest.as2/3/1 (epoch 2)")
	b.recorded(nil, []ledger.Sighting{*repeat(3, ledger.Drift, "two", row)}, first)
	told, words = ask("3")
	require.Equal(t, []any{"DRIFT", false}, today(told))
	require.Contains(t, words, "differs from")

	invalid := repeat(4, ledger.Invalid, "no message at all", row)
	invalid.Key, invalid.RowKey, invalid.RowFirstSeenAt, invalid.Reason, invalid.State = "", "", time.Time{}, "key.not_found", "open"
	b.recorded(nil, []ledger.Sighting{*invalid})
	told, words = ask("4")
	require.Equal(t, []any{"INVALID", "key.not_found"}, []any{told["status"], told["reason"]})
	require.Equal(t, []any{"INVALID", false}, today(told))
	require.Contains(t, words, "INVALID key.not_found: raw-ingest.as2/3/4 (epoch 2) was not accepted; open.")
	require.Contains(t, words, "The extractors say: header: ")

	// The control: what is recorded and what the rules say now are compared.
	b.recorded(nil, []ledger.Sighting{*repeat(3, ledger.Seen, "two", row)}, first)
	told, words = ask("3")
	require.Equal(t, []any{"DRIFT", true}, today(told))
	require.Contains(t, words, "which is not what is recorded")
	b.recorded(nil, []ledger.Sighting{*repeat(2, ledger.Seen, "one", row)})
	told, words = ask("2")
	require.Equal(t, []any{"SEEN", false}, today(told), "its row is gone")
	require.Contains(t, words, "kept no more")
	b.recorded(nil, nil)
	told, words = ask("2")
	require.NotContains(t, told, "status")
	require.Equal(t, []any{"NEW", false}, today(told))
	require.Contains(t, words, "Nothing is recorded of raw-ingest.as2/3/2 (epoch 2)")

	// Of another topic that had the name.
	other := *row
	other.Origin.Topic = ledger.TopicID{9}
	b.recorded([]ledger.Found{other}, nil, first)
	told, _ = ask("1")
	require.NotContains(t, told, "status")
}

// TestExplainACopy: a copy names its raw record; where that is gone, or another one lies
// there, the copy's headers and the ledger tell.
func TestExplainACopy(t *testing.T) {
	t.Parallel()
	b, kafka := placed(t)
	row := accepted(1, "one")
	first := ledger.Event{At: row.FirstSeenAt, Row: row}
	kafka.put(t, "raw-ingest.as2/3/2", "acme:as4", "one", topics.HeaderKey, "1@x")
	kafka.put(t, "duplicates/3/9", "acme:as4", "one", copyHeaders("SEEN", "acme:as4", "raw-ingest.as2/3/2", "one")...)
	b.recorded(nil, []ledger.Sighting{*repeat(2, ledger.Seen, "one", row)}, first)
	told, words := explainedPlace(t, b.get(t, "/v1/explain?place=duplicates/3/9"))
	require.Equal(t, []any{"SEEN", false}, today(told))
	require.Equal(t, map[string]any{"place": "duplicates/3/9", "status": "SEEN"}, told["copy"])
	require.Contains(t, words, "Its copy is duplicates/3/9.")

	// In this order: a record that is gone stays gone.
	for _, step := range []struct {
		why    string
		change func()
	}{
		{"the topic was made again", func() { kafka.put(t, "raw-ingest.as2/3/2", "acme:as4", "other", topics.HeaderKey, "1@x") }},
		{"kept no more", func() { kafka.fail["raw-ingest.as2/3/2"] = &records.AbsentError{Why: records.Gone, Start: 5} }},
	} {
		step.change()
		told, words = explainedPlace(t, b.get(t, "/v1/explain?place=duplicates/3/9"))
		require.Equal(t, "SEEN", told["status"])
		require.NotContains(t, told, "today")
		require.Contains(t, words, "The raw record was not read: ")
		require.Contains(t, words, step.why)
	}
	q := b.ask.asked[len(b.ask.asked)-2].(*ledger.AtQuery)
	require.Equal(t, []any{"raw-ingest.as2", []ledger.Key{{Scope: "acme:as4", Key: "hdr:1@x"}}}, []any{q.Place.Topic, q.Keys})

	// Of a dead letter the copy's bytes are judged.
	kafka.put(t, "dead-letter/3/1", "acme:as4", "no message", copyHeaders("INVALID", "acme:as4", "raw-ingest.as2/3/2", "no message")...)
	invalid := repeat(2, ledger.Invalid, "no message", row)
	invalid.Key, invalid.RowKey, invalid.Reason = "", "", "edifact.no_unz"
	b.recorded(nil, []ledger.Sighting{*invalid})
	told, words = explainedPlace(t, b.get(t, "/v1/explain?place=dead-letter/3/1"))
	require.Equal(t, []any{"INVALID", true}, today(told), "no rule finds edifact here")
	require.Contains(t, words, "judged by the bytes of its copy")
}

// TestExplainWithoutTheRecord: of a raw record that is gone, and of a call, the ledger
// alone tells.
func TestExplainWithoutTheRecord(t *testing.T) {
	t.Parallel()
	b, kafka := placed(t)
	kafka.fail["raw-ingest.as2/3/2"] = &records.AbsentError{Why: records.Gone, Start: 5}
	row := accepted(1, "one")
	b.recorded(nil, []ledger.Sighting{*repeat(2, ledger.Seen, "one", row)}, ledger.Event{At: row.FirstSeenAt, Row: row})
	told, words := explainedPlace(t, b.get(t, "/v1/explain?place=raw-ingest.as2/3/2&since=2026-11-01T00:00:00Z"))
	require.Equal(t, "SEEN", told["status"])
	require.Contains(t, words, "The raw record was not read: the record is kept no more")
	require.Equal(t, "2026-11-01", b.ask.asked[0].(*ledger.AtQuery).Since.Format("2006-01-02"))
	told, _ = explainedPlace(t, b.get(t, "/v1/explain?place=api:gw/sqs/1"))
	require.Equal(t, "SEEN", told["status"])
	require.Equal(t, ledger.Place{Client: "gw", Attempt: "sqs/1", Text: "api:gw/sqs/1"}, b.ask.asked[len(b.ask.asked)-2].(*ledger.AtQuery).Place)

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

// TestExplainKeepsTenantsApart: another tenant's place is answered as one that is not
// there, to the letter, in whichever topic it lies; the ledger is not asked about it.
func TestExplainKeepsTenantsApart(t *testing.T) {
	t.Parallel()
	b, kafka := placed(t)
	kafka.put(t, "raw-ingest.as2/3/1", "acme:as4", "one", topics.HeaderKey, "1@x")
	kafka.put(t, "raw-ingest.as2/3/2", "not a scope", "one", topics.HeaderKey, "1@x")
	kafka.put(t, "duplicates/3/1", "acme:as4", "one", copyHeaders("SEEN", "acme:as4", "raw-ingest.as2/3/1", "one")...)
	// A copy that names this tenant does not open another's raw record.
	kafka.put(t, "duplicates/3/2", "beta:as4", "one", copyHeaders("SEEN", "beta:as4", "raw-ingest.as2/3/1", "one")...)
	b.ask.asked = nil
	told := map[string]bool{}
	for _, place := range []string{"raw-ingest.as2/3/1", "raw-ingest.as2/3/2", "duplicates/3/1", "duplicates/3/2", "raw-ingest.as2/3/404", "duplicates/3/404"} {
		a := b.send(t, http.MethodGet, "/v1/explain?place="+place, "beta", "")
		requireProblem(t, a, client.CodeNotFound)
		told[a.body["detail"].(string)] = true
	}
	require.Equal(t, map[string]bool{nothingThere: true}, told)
	require.Empty(t, b.ask.asked)
	a := b.send(t, http.MethodGet, "/v1/explain?place=raw-ingest.as2/3/1", "auditor", "")
	require.Equal(t, http.StatusOK, a.status, "the control: %s", a.raw)
}
