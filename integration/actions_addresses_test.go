package integration

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/invariants"
)

// reading lets a server reach Kafka.
func (b *bundle) reading() string { return "DEDUP_KAFKA_BROKERS=" + b.entry() }

// placeOf is where the copy of the nth record sent lies.
func (b *bundle) placeOf(t *testing.T, n int) string {
	t.Helper()
	out := b.outputOf(t, n)
	return fmt.Sprintf("%s/%d/%d", out.Record.Topic, out.Record.Partition, out.Record.Offset)
}

// rawPlaceOf is where the nth record sent lies itself.
func (b *bundle) rawPlaceOf(n int) string {
	at := b.books()[n].Place
	return fmt.Sprintf("%s/%d/%d", at.Topic, at.Partition, at.Offset)
}

// TestPayloadByPlace: the bytes of a copy are handed out and recorded; of one that has
// left them out those of raw, as long as they are the same; and no one of another tenant
// learns that there is anything.
func TestPayloadByPlace(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Flows: `- {match: "acme:edifact", payload: none}`})
	tokens := writeTokens(t, "", tokenEntry("maria", "m", `["*"]`, "[read, payload]"), tokenEntry("beta", "b", "[beta]", "[read, payload]"))
	f := b.serve(t, b.reading(), "DEDUP_HTTP_TOKENS_FILE="+tokens)
	b.start(t, 0)
	b.produce(t, invariants.Order("acme:edifact", "77001", 5), invariants.Order("acme:edifact", "77001", 6), invariants.CutOrder("acme:edifact", "77002"))
	b.awaitOutputs(t)
	get := func(token, place string) (int, http.Header, string) {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, f.url+"/v1/sightings/payload?place="+url.QueryEscape(place), nil)
		require.NoError(t, err)
		r.Header.Set("Authorization", "Bearer "+token)
		resp, err := f.http.Do(r)
		require.NoError(t, err)
		defer func() { require.NoError(t, resp.Body.Close()) }()
		body, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		return resp.StatusCode, resp.Header, string(body)
	}
	drift, dead := b.placeOf(t, 1), b.placeOf(t, 2)
	require.Equal(t, "omitted", invariants.Header(b.outputOf(t, 1).Record, "dedup-payload"))
	for n, place := range map[int]string{1: drift, 2: dead} {
		code, header, body := get("m", place)
		require.Equal(t, http.StatusOK, code, body)
		require.Equal(t, string(b.books()[n].Value), body)
		require.Equal(t, "application/octet-stream", header.Get("Content-Type"))
		require.Contains(t, header.Get("Content-Disposition"), "attachment")
		code, _, body = get("b", place)
		require.Equal(t, http.StatusNotFound, code)
		require.NotContains(t, body, "acme")
	}
	require.Equal(t, "2", ask[string](t, b, `select count(*)::text from dedup_action where kind = 'payload' and actor = 'maria' and scope = 'acme:edifact'`))
	f.awaitMetric(t, "dedup_actions_total", []string{`kind="payload"`, `outcome="done"`}, func(n float64) bool { return n == 2 })
	f.awaitMetric(t, "dedup_actions_total", []string{`kind="dismiss"`, `outcome="error"`}, func(n float64) bool { return n == 0 })

	raw := b.books()[1].Place
	b.deleteRecords(t, raw.Topic, raw.Partition, raw.Offset+1)
	code, _, body := get("m", drift)
	require.Equal(t, http.StatusGone, code, body)
	require.Contains(t, body, "payload.expired")
	code, _, _ = get("m", dead)
	require.Equal(t, http.StatusOK, code, "its copy has the bytes")
}

// TestDismissByCopies: a person names what waits by the copy that he sees in
// duplicates or dead-letter, from a shell.
//
//suite:full
func TestDismissByCopies(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f := b.serve(t, b.reading())
	b.start(t, 0)
	b.produce(t, invariants.Order("acme:edifact", "77001", 5), invariants.Order("acme:edifact", "77001", 6), invariants.CutOrder("acme:edifact", "77002"))
	b.awaitOutputs(t)
	server := []string{"DEDUP_SERVER=" + f.url}
	for n, what := range map[int]string{1: "drift", 2: "dead_letter"} {
		place := b.placeOf(t, n)
		said := b.command(t, server, "dismiss", place, "--reason", "INC-88")
		require.Contains(t, said, place+"  dismissed  "+what)
		require.Equal(t, said, b.command(t, server, "dismiss", place, "--reason", "INC-88"), "twice is once")
		require.Contains(t, b.command(t, server, "dismiss", b.rawPlaceOf(n), "--reason", "INC-88"), "dismissed", "it is the same record")
	}
	require.Empty(t, items(t, f.asked(t, "/v1/sightings", "state", "open")))
	require.Len(t, items(t, f.asked(t, "/v1/actions", "kind", "dismiss")), 2)

	marker := strings.TrimSuffix(b.placeOf(t, 1), "/0")
	for place, why := range map[string]string{
		marker + "/1":              "a transaction marker",
		marker + "/99":             "there is no record yet",
		"duplicates.none/0/0":      "not_found",
		b.deadLetter + "/0/999999": "there is no record yet",
	} {
		r := b.try(t, server, "dismiss", place, "--reason", "INC-88")
		require.Equal(t, 1, r.code, "%s: %s", place, r.stdout)
		require.Contains(t, r.stdout, why)
	}
	away := b.serve(t, "DEDUP_KAFKA_BROKERS=")
	r := b.try(t, []string{"DEDUP_SERVER=" + away.url}, "dismiss", b.placeOf(t, 1), "--reason", "INC-88")
	require.Contains(t, r.stdout, "kafka.brokers is not set")
}

// TestExplainByPlace: a SEEN, a DRIFT, an INVALID and a NEW are explained by the places
// where a person meets them, raw, clean and copies, from a shell; also when the raw
// records are gone, and when the raw topic was made again.
//
//suite:full
func TestExplainByPlace(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f := b.serve(t, b.reading())
	filter := b.start(t, 0)
	b.produce(t, invariants.Order("acme:edifact", "77001", 5), invariants.Order("acme:edifact", "77001", 5), invariants.Order("acme:edifact", "77001", 6), invariants.CutOrder("acme:edifact", "77002"))
	b.awaitOutputs(t)
	server := []string{"DEDUP_SERVER=" + f.url}
	explain := func(place string) string {
		t.Helper()
		said := b.command(t, server, "explain", place)
		t.Logf("$ dedup explain %s\n%s", place, said)
		return said
	}
	verdicts := []string{"NEW", "SEEN", "DRIFT", "INVALID"}
	outcomes := []string{"Delivered", "Resend", "Review", "Unreadable"}
	copies := []string{}
	for n := range verdicts {
		copies = append(copies, b.placeOf(t, n))
	}
	for n, verdict := range verdicts {
		said := explain(b.rawPlaceOf(n))
		require.True(t, strings.HasPrefix(said, outcomes[n]+", "+verdict), said)
		require.Contains(t, said, b.rawPlaceOf(n)+" ")
		require.Contains(t, said, "Under the current rules it is "+verdict)
		require.Contains(t, said, ", as recorded.")
		said = explain(copies[n])
		require.True(t, strings.HasPrefix(said, outcomes[n]+", "+verdict), said)
		require.Contains(t, said, "Its copy is "+copies[n])
	}
	require.Contains(t, explain(b.rawPlaceOf(3)), "auto: edifact.no_unz")
	filter.term(t)

	for p := range b.partitions { // retention has taken raw
		ends, err := b.admin.ListEndOffsets(t.Context(), b.raw[0])
		require.NoError(t, err)
		end, _ := ends.Lookup(b.raw[0], int32(p))
		if end.Offset > 0 {
			b.deleteRecords(t, b.raw[0], int32(p), end.Offset)
		}
	}
	for n, verdict := range verdicts {
		said := explain(b.rawPlaceOf(n))
		require.True(t, strings.HasPrefix(said, outcomes[n]+", "+verdict), said)
		require.Contains(t, said, "The raw record was not read: the record has expired")
		said = explain(copies[n])
		require.True(t, strings.HasPrefix(said, outcomes[n]+", "+verdict), said)
	}
	require.Contains(t, explain(copies[3]), "evaluated from the output record")
}
