package avro

import (
	"encoding/hex"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/dev/hung"
	"dedupledger/topics"
)

// The AvroSerializer of confluent-kafka 2.16.2 wrote this order with the schema's ID 7 in
// the value, and with its GUID in a header.
const (
	shopSchema   = `{"type":"record","name":"Order","fields":[{"name":"shop","type":"long"},{"name":"id","type":"long"}]}`
	orderWithID  = "00000000070a02"
	orderBody    = "0a02"
	orderHeader  = "0189791762233641869674299b90a802e2"
	orderGUID    = "89791762-2336-4186-9674-299b90a802e2"
	orderAsJSON  = `{"@type":"Order","id":1,"shop":5}`
	otherSchema  = `{"type":"record","name":"Other","fields":[{"name":"id","type":"long"},{"name":"n","type":"long"}]}`
	notPermitted = `{"error_code":403,"message":"Forbidden (missing required ACLs)"}`
)

// read decodes a record of the topic orders. headers are pairs of a name and a value in hex.
func read(t *testing.T, d *Decoder, value string, headers ...string) (jsonOrCode string, err error) {
	t.Helper()
	unhex := func(text string) []byte {
		b, err := hex.DecodeString(text)
		require.NoError(t, err)
		return b
	}
	rec := &kgo.Record{Value: unhex(value)}
	for i := 0; i < len(headers); i += 2 {
		rec.Headers = append(rec.Headers, kgo.RecordHeader{Key: headers[i], Value: unhex(headers[i+1])})
	}
	ref, body, ok := topics.SchemaOf(rec)
	if !ok {
		return "no schema", nil
	}
	json, code, err := d.AppendBodyJSON(t.Context(), nil, "orders", ref, body)
	if code != "" {
		return code, err
	}
	return string(json), err
}

func requireRead(t *testing.T, want string, d *Decoder, value string, headers ...string) {
	t.Helper()
	got, err := read(t, d, value, headers...)
	require.NoError(t, err)
	require.Equal(t, want, got)
}

// serve answers the given paths with their queries, and everything else with a status and a body.
func serve(t *testing.T, answers map[string]string, status int, otherwise string) string {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, ok := answers[r.URL.RequestURI()]
		if !ok {
			body = otherwise
			w.WriteHeader(status)
		}
		_, _ = w.Write([]byte(body))
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func answer(schema string) string { return fmt.Sprintf(`{"schema":%q}`, schema) }

func TestIDsRepeatAcrossContexts(t *testing.T) {
	t.Parallel()
	fake, registry := fakeRegistry(t)
	fake.SeedSchema("other-value", 1, 7, sr.Schema{Schema: otherSchema})
	fake.SeedSchema(":.shop:orders-value", 1, 7, sr.Schema{Schema: shopSchema})
	d := NewDecoder(registry)
	json, _, err := d.AppendBodyJSON(t.Context(), nil, "other", topics.SchemaRef{ID: 7}, longs(5, 1))
	require.NoError(t, err)
	require.Contains(t, string(json), "Other")
	requireRead(t, orderAsJSON, d, orderWithID)
	requireRead(t, "1", d, "000000000102") // its subject is not named after the topic

	fake.SeedSchema("part", 1, 8, sr.Schema{Schema: strings.Replace(otherSchema, "Other", "Order", 1)})
	fake.SeedSchema(":.shop:part", 1, 8, sr.Schema{Schema: shopSchema})
	fake.SeedSchema(":.shop:orders-value", 2, 9, sr.Schema{
		Schema: `{"type":"array","items":"Order"}`, References: []sr.SchemaReference{{Name: "Order", Subject: "part", Version: 1}},
	})
	requireRead(t, `[{"id":1,"shop":5}]`, d, "0000000009"+"02"+orderBody+"00")
}

func TestGUIDInAHeader(t *testing.T) {
	t.Parallel()
	url := serve(t, map[string]string{"/schemas/guids/" + orderGUID: answer(shopSchema)}, http.StatusNotFound, `{"error_code":40403}`)
	d := NewDecoder(&Registry{URL: setting.NewSecret(url)})
	const header = "__value_schema_id"
	requireRead(t, orderAsJSON, d, orderBody, header, orderHeader)
	requireRead(t, `{"@type":"Order","id":0,"shop":0}`, d, "0000", header, "00", header, orderHeader)
	requireRead(t, topics.CodeAvroUnknownSchema, d, orderBody, header, orderHeader[:32]+"00")
	requireRead(t, "no schema", d, orderBody, header, orderHeader[:32])
	requireRead(t, "no schema", d, orderBody, "__key_schema_id", orderHeader)
}

func TestApicurioIDs(t *testing.T) {
	t.Parallel()
	const seven = "0000000000000007"
	url := serve(t, map[string]string{
		"/apis/registry/v2/ids/globalIds/7?dereference=true":  shopSchema,
		"/apis/registry/v2/ids/globalIds/8?dereference=true":  `syntax = "proto3"; message A {}`,
		"/apis/registry/v2/ids/globalIds/9?dereference=true":  `{"type":"object"}`,
		"/apis/registry/v2/ids/globalIds/10?dereference=true": `<html>a message for you</html>`,
		"/apis/ccompat/v7/schemas/ids/7?subject=orders-value": answer(otherSchema),
	}, http.StatusNotFound, `{"error_code":404,"name":"ArtifactNotFoundException"}`)
	registry := Registry{URL: setting.NewSecret(url + "/apis/ccompat/v7"), LongIDs: "global"}
	d := NewDecoder(&registry)
	const byContentID = `{"@type":"Other","id":5,"n":1}`
	requireRead(t, orderAsJSON, d, "00"+seven+orderBody)
	requireRead(t, orderAsJSON, d, orderBody, "apicurio.value.globalId", seven)
	requireRead(t, byContentID, d, orderBody, "apicurio.value.contentId", seven)
	requireRead(t, byContentID, d, orderWithID)
	requireRead(t, topics.CodeProtobuf, d, "000000000000000008"+"00")
	requireRead(t, "{}", d, "000000000000000009"+"7b7d")
	requireRead(t, topics.CodeAvroUnknownSchema, d, "000000000000000063"+orderBody)
	requireRead(t, "no schema", d, "7b7d", "apicurio.value.encoding", hex.EncodeToString([]byte("JSON")), "apicurio.value.globalId", seven)
	_, err := read(t, d, "00000000000000000a"+orderBody)
	require.ErrorContains(t, err, "not with a schema")

	content := registry
	content.LongIDs = "content"
	requireRead(t, byContentID, NewDecoder(&content), "00"+seven+orderBody)
}

func TestRedpandaForbidsUnknownIDs(t *testing.T) {
	t.Parallel()
	own := map[string]string{
		"/subjects":                              `["orders-value"]`,
		"/subjects/orders-value/versions/latest": answer(shopSchema),
		"/schemas/ids/7?subject=orders-value":    answer(shopSchema),
	}
	registry := &Registry{URL: setting.NewSecret(serve(t, own, http.StatusForbidden, notPermitted))}
	require.NoError(t, registry.Check(t.Context()), "the login may not read schema 1")
	requireRead(t, orderAsJSON, NewDecoder(registry), orderWithID)
	requireRead(t, topics.CodeAvroUnknownSchema, NewDecoder(registry), "0000000063"+orderBody)

	revoked := &Registry{URL: setting.NewSecret(serve(t, map[string]string{"/subjects": `[]`}, http.StatusForbidden, notPermitted))}
	_, err := read(t, NewDecoder(revoked), orderWithID)
	require.ErrorContains(t, err, "Read on the subject orders-value")
	require.NotErrorIs(t, err, topics.ErrSchemaPending, "a missing right never ends in a dead letter")

	nobody := &Registry{URL: setting.NewSecret(serve(t, nil, http.StatusForbidden, notPermitted))}
	require.ErrorContains(t, nobody.Check(t.Context()), "refuses the login")
}

func TestOneRefusalIsAnOutage(t *testing.T) {
	t.Parallel()
	fake, registry := fakeRegistry(t)
	registry.UnknownWait = time.Hour
	fake.SeedSchema("orders-value", 1, 7, sr.Schema{Schema: shopSchema})
	var asked atomic.Int32
	fake.Intercept(func(w http.ResponseWriter, _ *http.Request) bool {
		if asked.Add(1) > 1 {
			return false
		}
		http.Error(w, `{"error_code":40403}`, http.StatusNotFound)
		return true
	})
	d := NewDecoder(registry)
	_, err := read(t, d, orderWithID)
	require.ErrorIs(t, err, topics.ErrSchemaPending)
	require.Eventually(t, func() bool {
		got, _ := read(t, d, orderWithID)
		return got == orderAsJSON
	}, hung.Limit, 50*time.Millisecond)
}

// Karapace answers a login without the right as if the schema did not exist.
func TestAnUnknownIDMayBeAMissingRight(t *testing.T) {
	t.Parallel()
	_, registry := fakeRegistry(t)
	registry.UnknownWait = time.Hour
	_, _, err := NewDecoder(registry).AppendJSON(t.Context(), nil, framed(99, 0))
	require.ErrorIs(t, err, topics.ErrSchemaPending)
	require.ErrorContains(t, err, "Karapace")
}

func TestManyUnknownIDsWaitOnce(t *testing.T) {
	t.Parallel()
	d := NewDecoder(&Registry{UnknownWait: 30 * time.Second})
	waits := func(topic string, id uint64, at time.Duration) bool {
		n := name{topic, topics.SchemaRef{ID: id}}
		s := d.awaited(n, &schema{code: topics.CodeAvroUnknownSchema, missing: true}, time.Unix(0, 0).Add(at))
		s.until = time.Unix(0, 0)
		d.keep(n, s)
		return s.err != nil
	}
	require.True(t, waits("a", 1, 0))
	require.True(t, waits("b", 1, 20*time.Second))
	require.True(t, waits("a", 1, 29*time.Second))
	require.False(t, waits("a", 1, 30*time.Second))
	for id := range uint64(2 * maxSchemas) {
		require.False(t, waits("a", 2+id, 31*time.Second))
	}
	require.True(t, waits("b", 1, 49*time.Second), "another topic has its own wait")
	require.False(t, waits("b", 1, 50*time.Second), "which the flood has not restarted")
	require.False(t, waits("b", 1, time.Hour), "a refused ID is not awaited again")
	require.True(t, waits("b", 2, time.Hour), "and does not keep a new one from being awaited")
}
