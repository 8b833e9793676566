package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

func (b *testBundle) batch(t *testing.T, token string, items []string, headers ...string) []map[string]any {
	t.Helper()
	a := b.send(t, http.MethodPost, "/v1/check-and-register/batch", token, `{"items":[`+strings.Join(items, ",")+`]}`, headers...)
	require.Equal(t, http.StatusOK, a.status, a.raw)
	var body struct{ Results []map[string]any }
	require.NoError(t, json.Unmarshal([]byte(a.raw), &body))
	require.Len(t, body.Results, len(items))
	return body.Results
}

// words summarizes each result as its status and retry count, or its problem code.
func words(results []map[string]any) (said []string) {
	for _, r := range results {
		if code, is := r["code"]; is {
			said = append(said, code.(string))
			continue
		}
		word := fmt.Sprint(r["status"], " ", r["retryCount"])
		if r["payloadHashDrift"] == true {
			word += " drift"
		}
		said = append(said, word)
	}
	return said
}

// TestBatch checks that results keep their order and that an invalid item fails alone.
func TestBatch(t *testing.T) {
	t.Parallel()
	b := setup(t)
	results := b.batch(t, "gw", []string{
		requestBody(t, "key", "a"),
		requestBody(t, "key", ""),
		requestBody(t, "key", "a"),
		requestBody(t, "scope", "beta:as4"),
		requestBody(t, "key", "a", "payloadSha256", hashB),
		`7`,
		requestBody(t, "key", "b", "ttlSecond", 1),
		strings.Replace(requestBody(t), "1@x", `\udc00`, 1),
		requestBody(t, "scope", "kafka-only"),
		requestBody(t, "key", "b"),
	})
	require.Equal(t, []string{
		"NEW 0", rules.KeyEmpty, "SEEN 1", client.CodeScopeForbidden, "SEEN 2 drift", client.CodeJSONMalformed, client.CodeUnknownMember,
		client.CodeJSONMalformed, ledger.CodeFedByKafka, "NEW 0",
	}, words(results))
	require.Equal(t, "body.items[1].key", results[1]["errors"].([]any)[0].(map[string]any)["location"])
	require.Equal(t, "body.items[7]", results[7]["errors"].([]any)[0].(map[string]any)["location"])
	require.InDelta(t, 422, results[1]["status"], 0, "as it would be alone")
	require.Len(t, b.ledger.chunks, 1)
	require.Empty(t, b.batch(t, "gw", nil))
}

// TestBatchInChunks checks that a key's verdicts stay in order across chunks.
func TestBatchInChunks(t *testing.T) {
	t.Parallel()
	b := setup(t)
	items := make([]string, 1000)
	want := make([]string, len(items))
	for i := range items {
		items[i] = requestBody(t, "key", fmt.Sprint(i%300))
		want[i] = fmt.Sprint("SEEN ", i/300)
		if i < 300 {
			want[i] = "NEW 0"
		}
	}
	require.Equal(t, want, words(b.batch(t, "gw", items)))
	require.Len(t, b.ledger.chunks, 2)
	for _, chunk := range b.ledger.chunks {
		require.LessOrEqual(t, len(chunk), ledger.MaxChunk)
	}
}

// TestBatchOfOneAttempt: two items of one scope, key and attempt are one delivery, over
// chunks, spellings of the key and namespaces too.
func TestBatchOfOneAttempt(t *testing.T) {
	t.Parallel()
	b := setup(t)
	items := []string{requestBody(t, "scope", "as2", "key", "a", "attempt", "1")}
	for i := range ledger.MaxChunk {
		items = append(items, requestBody(t, "key", fmt.Sprint("other", i)))
	}
	items = append(items, requestBody(t, "scope", "b2b", "key", "hdr:a", "attempt", "1"), requestBody(t, "scope", "as2", "key", "a", "attempt", "2"))
	said := words(b.batch(t, "gw", items))
	require.Equal(t, []string{"NEW 0", "NEW 0", "SEEN 1"}, []string{said[0], said[len(said)-2], said[len(said)-1]})
	registered := 0
	for _, chunk := range b.ledger.chunks {
		registered += len(chunk)
	}
	require.Equal(t, len(items)-1, registered)
}

// TestBatchWithOneAttemptForAll: the header names the delivery of the batch. Two items
// of one key stay two deliveries, and the whole may be repeated in another order.
func TestBatchWithOneAttemptForAll(t *testing.T) {
	t.Parallel()
	b := setup(t)
	x, y, own := requestBody(t, "key", "x"), requestBody(t, "key", "y"), requestBody(t, "key", "x", "attempt", "mine")
	require.Equal(t, []string{"NEW 0", "NEW 0", "SEEN 1", "SEEN 2"}, words(b.batch(t, "gw", []string{x, y, x, own}, attemptHeader, "file:1")))
	require.Equal(t, []string{"NEW 0", "SEEN 2", "NEW 0", "SEEN 1"}, words(b.batch(t, "gw", []string{y, own, x, x}, attemptHeader, "file:1")), "the same answers")
	require.Equal(t, []string{"SEEN 3"}, words(b.batch(t, "gw", []string{x}, attemptHeader, "file:2")))
	attempts := map[string]bool{}
	for _, call := range b.ledger.chunks[0] {
		attempts[call.Origin.Attempt] = true
	}
	require.Equal(t, map[string]bool{"file:1": true, "file:1#2": true, "mine": true}, attempts)

	// An item that has the number itself is no other one's.
	require.Equal(t, []string{"NEW 0", "SEEN 1", "SEEN 2"}, words(b.batch(t, "gw", []string{
		requestBody(t, "key", "z", "attempt", "f"), requestBody(t, "key", "z"), requestBody(t, "key", "z"),
	}, attemptHeader, "f")))
}

// TestMalformedBatch checks that a malformed envelope fails the whole request.
func TestMalformedBatch(t *testing.T) {
	t.Parallel()
	b := setup(t)
	many := strings.Repeat("7,", 1000) + "7"
	for body, code := range map[string]string{
		`{"items":{}}`:             client.CodeJSONMalformed,
		`{}`:                       client.CodeJSONMalformed,
		`{"items":null}`:           client.CodeJSONMalformed,
		`{"items":[],"item":[]}`:   client.CodeUnknownMember,
		`{"items":[` + many + `]}`: client.CodeTooLarge,
	} {
		requireProblem(t, b.send(t, http.MethodPost, "/v1/check-and-register/batch", "gw", body), code)
	}
	a := b.send(t, http.MethodPost, "/v1/check-and-register/batch", "gw", `{"items":[]}`, attemptHeader, strings.Repeat("x", 191))
	requireProblem(t, a, client.CodeAttempt)
}

// TestBatchAndTheLedger checks that a rejected item fails alone and an outage costs one timeout.
func TestBatchAndTheLedger(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.ledger.reject = "hdr:7"
	items := make([]string, 20)
	for i := range items {
		items[i] = requestBody(t, "key", fmt.Sprint(i))
	}
	said := words(b.batch(t, "gw", items))
	for i, word := range said {
		want := "NEW 0"
		if i == 7 {
			want = client.CodeRejected
		}
		require.Equal(t, want, word, i)
	}

	b = setup(t, func(c *Config) { c.CallTimeout = 20 * time.Millisecond })
	b.ledger.fail = ledger.ErrUnavailable
	items = make([]string, 1000)
	for i := range items {
		items[i] = requestBody(t, "key", fmt.Sprint(i))
	}
	for _, word := range words(b.batch(t, "gw", items)) {
		require.Equal(t, client.CodeLedgerUnavailable, word)
	}
}

// TestBatchWithoutPostgres checks that every chunk gets its cache hits, under a shortened timeout.
// The clock is synthetic, because a busy machine could use up that timeout between two chunks.
func TestBatchWithoutPostgres(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := setup(t, func(c *Config) { c.CallTimeout = time.Second })
		b.ledger.blocked, b.ledger.hot = true, "hdr:seen"
		items := make([]string, 1000)
		want := make([]string, len(items))
		for i := range items {
			items[i], want[i] = requestBody(t, "key", fmt.Sprint(i)), client.CodeLedgerUnavailable
		}
		for _, i := range []int{0, 499, 500, 999} {
			items[i], want[i] = requestBody(t, "key", "seen"), "SEEN 1"
		}
		results := b.batch(t, "gw", items)
		require.Equal(t, want, words(results))
		require.Equal(t, "hot", results[999]["answeredBy"])
		require.Equal(t, []time.Duration{time.Second, 100 * time.Millisecond}, b.ledger.given)
	})
}
