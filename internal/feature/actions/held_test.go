package actions

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestRedriveKeyWithoutTheRawRecord(t *testing.T) {
	t.Parallel()
	decode := func(rec *kgo.Record, _ ledger.Origin) ledger.Registration {
		sent, _ := topics.Last(rec.Headers, topics.HeaderKey)
		return ledger.Registration{Keys: []ledger.Key{{Key: cmp.Or(string(sent), "x12:today")}}}
	}
	s := &Service{cfg: Config{Router: new(topics.Router), Decoder: func(string) Decoder { return decode }}}
	for name, c := range map[string]struct {
		topic            ledger.TopicID
		key, input, want string // want "": refused
	}{
		"changed rules":        {ledger.TopicID{1}, "x12:old", "", "x12:today"},
		"producer's key":       {ledger.TopicID{1}, "x12:sent", "x12:sent", "x12:sent"},
		"0.1.0, same key":      {key: "x12:today", want: "x12:today"},
		"0.1.0, header key":    {key: "hdr:1", want: "hdr:1"},
		"0.1.0, ambiguous key": {key: "x12:old"},
	} {
		h := &held{&records.Record{Record: &kgo.Record{}}, topics.Output{TopicID: c.topic, Key: c.key}}
		setHeader(h.Record.Record, topics.HeaderKey, c.key)
		if c.input != "" {
			setHeader(h.Record.Record, topics.HeaderInputKey, c.input)
		}
		var r state.Resend
		_, err := s.redriven(t.Context(), h, nil, &r)
		require.Equal(t, c.want == "", isRefused(err), name)
		require.Equal(t, c.want, r.Key, name)
	}
}

func TestRebuiltRawKeepsTheProducersScope(t *testing.T) {
	t.Parallel()
	h := &held{&records.Record{Record: &kgo.Record{}}, topics.Output{Scope: topics.Scope{Tenant: "acme", Flow: "x"}, Reason: topics.CodeTenantMismatch}}
	_, err := new(Service).rebuildRaw(h, "raw")
	require.True(t, isRefused(err), "the output's scope would pass as the topic's tenant")

	setHeader(h.Record.Record, topics.HeaderInputScope, "beta:x")
	raw, err := new(Service).rebuildRaw(h, "raw")
	require.NoError(t, err)
	require.Equal(t, []kgo.RecordHeader{{Key: topics.HeaderScope, Value: []byte("beta:x")}}, raw.Headers)
}
