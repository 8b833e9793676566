package api

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func testRouter(t *testing.T) *topics.Router {
	t.Helper()
	r, err := topics.New(topics.Names{Raw: `^raw-ingest\.(.+)$`, Operator: "dedup-operator", Clean: "clean.$1", Duplicates: "duplicates", DeadLetter: "dead-letter"})
	require.NoError(t, err)
	return r
}

// fakeRecords holds a few records and reports any other offset as a hole.
type fakeRecords struct {
	at    map[string]*records.Record
	fail  map[string]error
	asked []string
}

func (f *fakeRecords) Read(_ context.Context, p topics.RecordAddress) (*records.Record, error) {
	f.asked = append(f.asked, p.String())
	if err := f.fail[p.String()]; err != nil {
		return nil, err
	}
	if rec := f.at[p.String()]; rec != nil {
		return rec, nil
	}
	return nil, &records.AbsentError{Place: p, Why: records.Hole}
}

func headersOf(pairs ...string) (all []kgo.RecordHeader) {
	for i := 0; i+1 < len(pairs); i += 2 {
		all = append(all, kgo.RecordHeader{Key: pairs[i], Value: []byte(pairs[i+1])})
	}
	return all
}

// put keeps a record at a place.
func (f *fakeRecords) put(t *testing.T, at string, scope, value string, headers ...string) *records.Record {
	t.Helper()
	p, err := topics.ParseRecordAddress(at)
	require.NoError(t, err)
	rec := &records.Record{
		Record: &kgo.Record{
			Topic: p.Topic, Partition: p.Partition, Offset: p.Offset, LeaderEpoch: 2,
			Key: []byte(scope), Value: []byte(value), Headers: headersOf(headers...),
		},
		TopicID: ledger.TopicID{1}, Kind: testRouter(t).Kind(p.Topic),
	}
	if f.at == nil {
		f.at = map[string]*records.Record{}
	}
	f.at[at] = rec
	return rec
}

// copyHeaders are those of a copy in an output.
func copyHeaders(status, scope, origin, value string, more ...string) []string {
	sum := sha256.Sum256([]byte(value))
	all := append([]string{
		topics.HeaderStatus, status, topics.HeaderScope, scope, topics.HeaderOrigin, origin,
		topics.HeaderSHA256, hex.EncodeToString(sum[:]),
	}, more...)
	if status == "INVALID" {
		return append(all, topics.HeaderReason, "edifact.no_unz")
	}
	return append(all, topics.HeaderKey, "hdr:1@x", topics.HeaderFirstSeenAt, "2026-11-29T14:02:11.480999Z", topics.HeaderExpiresAt, "2026-12-29T14:02:11.480999Z")
}

// TestDismissByACopy: a copy stands for the raw record that it names, in whichever
// output it lies.
func TestDismissByACopy(t *testing.T) {
	t.Parallel()
	kafka := &fakeRecords{}
	kafka.put(t, "duplicates/3/1294", "acme:as4", "x", copyHeaders("DRIFT", "acme:as4", "raw-ingest.as2/3/8831", "x")...)
	kafka.put(t, "dead-letter/1/0", "", "x", append(copyHeaders("INVALID", "", "raw-ingest.as2/3/8832", "x"), topics.HeaderReason, "scope.malformed")...)
	kafka.put(t, "clean.as2/3/1", "acme:as4", "x", copyHeaders("DRIFT", "acme:as4", "00000000-0000-0000-0000-00000000000a/3/8833", "x", topics.HeaderID, "7c1e0000-0000-5000-8000-000000000000")...)
	kafka.put(t, "clean.as2/3/2", "acme:as4", "x")
	b := setup(t, func(c *Config) { c.Records = kafka })
	act := func(token, place string) map[string]any {
		return first(b.send(t, http.MethodPost, "/v1/dismiss", token, `{"places":["`+place+`"],"reason":"x"}`))
	}
	for place, want := range map[string]topics.RecordAddress{
		"duplicates/3/1294": {Topic: "raw-ingest.as2", Partition: 3, Offset: 8831},
		"dead-letter/1/0":   {Topic: "raw-ingest.as2", Partition: 3, Offset: 8832},
		"clean.as2/3/1":     {Topic: "00000000-0000-0000-0000-00000000000a", Partition: 3, Offset: 8833},
	} {
		b.ask.acts = nil
		require.Equal(t, "17", act("all", place)["action"], place)
		require.Equal(t, ledger.RecordAddress{Topic: want.Topic, Partition: want.Partition, Offset: want.Offset, Text: place}, b.ask.acts[0].Address)
	}
	b.ask.acts, kafka.asked = nil, nil
	problem := act("all", "clean.as2/3/2")["problem"].(map[string]any)
	require.Equal(t, client.CodeNotFound, problem["code"])
	require.Contains(t, problem["detail"], "not an output of the filter")
	require.Empty(t, b.ask.acts)
}

// TestPlacesOfOthersAreNotThere checks that another tenant's record looks like a missing one.
func TestPlacesOfOthersAreNotThere(t *testing.T) {
	t.Parallel()
	kafka := &fakeRecords{fail: map[string]error{}}
	kafka.put(t, "duplicates/0/1", "beta:as4", "x", copyHeaders("DRIFT", "beta:as4", "raw-ingest.as2/3/8831", "x")...)
	kafka.put(t, "duplicates/0/2", "", "x", append(copyHeaders("INVALID", "", "raw-ingest.as2/3/8832", "x"), topics.HeaderReason, "scope.malformed")...)
	kafka.put(t, "duplicates/0/3", "acme:as4", "x")
	for why, at := range map[records.Why]string{records.NoTopic: "duplicates/0/4", records.NotYet: "duplicates/0/5", records.Open: "duplicates/0/6", records.Gone: "duplicates/0/7", records.Aborted: "duplicates/0/8"} {
		kafka.fail[at] = &records.AbsentError{Why: why}
	}
	b := setup(t, func(c *Config) {
		c.Records = kafka
		c.Auth.(fakeAuth)["acme"] = auth.Client{Name: "acme", Tenants: bound(t, "acme"), Roles: auth.Roles()}
	})
	out := map[string]bool{}
	for _, at := range []string{"duplicates/0/1", "duplicates/0/2", "duplicates/0/3", "duplicates/0/4", "duplicates/0/5", "duplicates/0/6", "duplicates/0/7", "duplicates/0/8", "duplicates/0/9"} {
		item := first(b.send(t, http.MethodPost, "/v1/dismiss", "acme", `{"places":["`+at+`"],"reason":"x"}`))
		out[item["problem"].(map[string]any)["detail"].(string)] = true
	}
	require.Equal(t, map[string]bool{hiddenDetail: true}, out)
	require.Empty(t, b.ask.acts, "nothing is looked up in the ledger")
	require.NotContains(t, b.log.String(), "beta")

	// Who may see everything is told why.
	for at, want := range map[string]string{"duplicates/0/5": "there is no record yet", "duplicates/0/7": "has expired", "duplicates/0/9": "no record has this offset"} {
		problem := first(b.send(t, http.MethodPost, "/v1/dismiss", "all", `{"places":["`+at+`"],"reason":"x"}`))["problem"].(map[string]any)
		require.Contains(t, problem["detail"], want)
		require.Equal(t, at == "duplicates/0/7", problem["code"] == client.CodePayloadExpired)
	}
}

// TestKafkaDoesNotAnswer distinguishes an outage from a missing record.
func TestKafkaDoesNotAnswer(t *testing.T) {
	t.Parallel()
	kafka := &fakeRecords{fail: map[string]error{
		"duplicates/0/1": records.ErrUnavailable,
		"duplicates/0/2": &records.DeniedError{Rights: acl.Serve([]acl.Name{acl.Named("duplicates")})},
	}}
	b := setup(t, func(c *Config) { c.Records = kafka })
	for at, want := range map[string]string{"duplicates/0/1": "Kafka is unavailable", "duplicates/0/2": "may not read this topic"} {
		problem := first(b.send(t, http.MethodPost, "/v1/dismiss", "all", `{"places":["`+at+`"],"reason":"x"}`))["problem"].(map[string]any)
		require.Equal(t, []any{client.CodeRecordsUnavailable, 503.0}, []any{problem["code"], problem["status"]})
		require.Contains(t, problem["detail"], want)
	}
	require.Contains(t, b.log.String(), "kafka-acls.sh")
}
