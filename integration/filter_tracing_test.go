package integration

import (
	"context"
	"encoding/hex"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/collector"
)

func TestTraces(t *testing.T) {
	t.Parallel()
	const traceID = "0102030405060708090a0b0c0d0e0f10"
	var c collector.Collector
	receiver := httptest.NewServer(&c)
	defer receiver.Close()
	b := newBundle(t, setup{Partitions: 1})
	first := keyed("acme:rest", "private-key", []byte("private payload"))
	b.produce(t, withHeader(first, "traceparent", []byte("00-"+traceID+"-1112131415161718-01")))
	f := b.start(t, 0, "DEDUP_OTEL_ENDPOINT="+receiver.URL, "DEDUP_OTEL_SAMPLE_RATIO=1", "OTEL_BSP_SCHEDULE_DELAY=50")
	b.check(t)
	require.Equal(t, "NEW", f.check(t, "", "acme:api", "private-key", shaOne).verdict())
	_, _, err := f.get(t.Context(), "/v1/private?key=private-key")
	require.NoError(t, err)

	byName := map[string]collector.Span{}
	until(t, "two requests and a committed batch", func(context.Context) (bool, error) {
		for _, s := range c.Spans() {
			require.NotContains(t, s.String(), "private")
			if s.GetStatus().GetCode() == 0 { // no error
				byName[s.GetName()] = s
			}
		}
		return len(byName) == 3, nil
	})
	batch := byName["process batch"]
	require.Equal(t, "dedup-ledger", batch.Resource["service.name"])
	require.Equal(t, 1, collector.Values(batch.GetAttributes())["dedup.records.new"])
	require.Equal(t, traceID, hex.EncodeToString(batch.GetLinks()[0].GetTraceId()))
	require.Equal(t, 200, collector.Values(byName["POST "+checkPath].GetAttributes())["http.response.status_code"])
	require.Equal(t, 404, collector.Values(byName["HTTP"].GetAttributes())["http.response.status_code"])
	f.term(t)
}

func TestRunWithTheProcessorDisabled(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{NoTopics: true})
	env := []string{"DEDUP_PROCESSOR_ENABLED=false", "DEDUP_KAFKA_BROKERS="}
	b.command(t, env, "config", "check")
	f := b.start(t, 0, env...)
	require.Equal(t, "NEW", f.check(t, "", "acme:api", "k", shaOne).verdict())
	f.term(t)

	r := b.try(t, env, "run", "--no-api")
	require.Equal(t, 2, r.code)
	require.Contains(t, r.stderr, "leaves nothing to run")
}
