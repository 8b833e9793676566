package try

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/feature/avro"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestTheLimitIsSpreadOverThePartitions(t *testing.T) {
	t.Parallel()
	var records []*kgo.Record
	for partition, count := range []int{100, 2, 0, 100} {
		for range count {
			rec := record(0, fmt.Sprint(len(records)), "x")
			rec.Partition = int32(partition)
			records = append(records, rec)
		}
	}
	o := served(t, records...)
	for limit, want := range map[int64][]int64{50: {24, 2, 0, 24}, 1: {0, 0, 0, 1}, 500: {100, 2, 0, 100}} {
		o.Limit = limit
		r, err := Run(t.Context(), o)
		require.NoError(t, err)
		require.Equal(t, Verdicts{New: min(limit, 202)}, r.Verdicts)
		require.Equal(t, limit < 202, r.Limited)
		for i, p := range r.Partitions {
			require.Equal(t, want[i], p.To, "limit %d, partition %d", limit, i)
		}
	}
}

func TestASchemaIDInTheRecordKeyIsNamed(t *testing.T) {
	t.Parallel()
	const avroKey = "\x00\x00\x00\x00\x08\x08c-17"
	for recordKey, findings := range map[string]int{avroKey: 1, "c-17": 0, "\x00\x00\x00\x11": 0, "\x00\x00\x01\x90\x00\x00\x00\x11": 0} {
		require.Len(t, judged(t, &Options{Rules: rulesOf(t, "record-key")}, record(0, recordKey, `{"id":1}`)).Findings, findings, "%q", recordKey)
	}
	require.Empty(t, judged(t, &Options{Rules: rulesOf(t, "/id")}, record(0, avroKey, `{"id":1}`)).Findings)
}

func TestAGivenKeyIsNotAskedFor(t *testing.T) {
	t.Parallel()
	for key, asks := range map[string]bool{"": true, "cloudevents": false, "/id": false} {
		r := judged(t, &Options{Rules: rulesOf(t, key), Suggest: key == ""}, record(0, "", "plain text"))
		require.Equal(t, asks, r.Reasons[0].Advice == advice(topics.CodeKeyNotFound), key)
	}
}

type interruptedDecoder struct {
	Decoder
	interrupt func()
}

func (d interruptedDecoder) Registration(context.Context, *kgo.Record, ledger.Origin) (ledger.Registration, error) {
	d.interrupt()
	return ledger.Registration{}, errors.New("the registry has not answered")
}

func TestAnInterruptBlamesNoService(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o := served(t, record(0, "a", "x"))
	o.Rules.NewDecoder = func() Decoder { return interruptedDecoder{interrupt: cancel} }
	r, err := Run(ctx, o)
	require.ErrorIs(t, err, context.Canceled)
	require.NotContains(t, r.Stopped, "registry")
}

type decodesAll struct{ *avro.Decoder }

func (decodesAll) Decodes(topics.Scope) bool { return true }

func TestATruncatedAvroHeader(t *testing.T) {
	t.Parallel()
	cfg := config.Default()
	cfg.Topics.IDs = map[string]string{topic: "{id: /id, tenant: none}"}
	set, err1 := cfg.Rules()
	router, err2 := cfg.Router()
	require.NoError(t, errors.Join(err1, err2))
	e := &decode.Evaluator{Router: router, Keyer: rules.NewKeyer(set), MaxRecord: 1 << 10, Values: decodesAll{avro.NewDecoder(nil)}}
	for value, want := range map[string]string{"\x00": "avro.truncated", "\x00\x00\x00": "avro.truncated", "\x00\x00\x00\x01": "avro.truncated", "": "empty_payload"} {
		r, err := e.Topic(topic).Registration(t.Context(), record(0, "", value), ledger.Origin{})
		require.NoError(t, err)
		require.Equal(t, want, r.Reason, "%q", value)
	}
}
