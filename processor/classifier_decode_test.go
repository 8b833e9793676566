package processor

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/keys/decode"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// The tenant of a raw topic decides, where there is one: whoever writes to it
// reaches neither accounts nor keys of the tenant he names.
func TestTenantOfTheRawTopic(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, tenant, key string
		value             int // bytes
		account, reason   string
	}{
		{name: "any tenant", key: "beta:as2", account: "beta:as2"},
		{name: "its own", tenant: "acme", key: "acme:as2", account: "acme:as2"},
		{name: "another", tenant: "acme", key: "beta:as2", account: "acme:as2", reason: topics.CodeTenantMismatch},
		{name: "another, by its case", tenant: "acme", key: "ACME:as2", account: "acme:as2", reason: topics.CodeTenantMismatch},
		{name: "none that can be read", tenant: "acme", key: "beta", account: ledger.UnreadableScope, reason: topics.CodeScopeMalformed},
		{name: "another, too large", tenant: "acme", key: "beta:as2", value: 2000, account: "acme:as2", reason: topics.CodeRecordTooLarge},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := newSession(&env{cfg: &Config{Decoder: byHeader(1000)}})
			s.router.routes = map[string]*topics.Route{rawTopic: {Raw: rawTopic, Tenant: c.tenant}}
			var r ledger.Registration
			decodeOne(t, s, &item{reg: &r}, &kgo.Record{
				Topic: rawTopic, Key: []byte(c.key), Value: make([]byte, c.value),
				Headers: []kgo.RecordHeader{{Key: topics.HeaderKey, Value: []byte("1")}},
			}, ledger.Origin{})
			require.Equal(t, c.account, r.TenantFlow)
			require.Equal(t, c.reason, r.Reason)
			if c.reason != "" {
				require.Empty(t, r.Keys)
				return
			}
			require.Len(t, r.Keys, 1)
			require.Equal(t, c.account, r.Keys[0].Scope)
		})
	}
}

// decodeOne decodes a record as the session would in a batch.
func decodeOne(t *testing.T, s *session, it *item, rec *kgo.Record, o ledger.Origin) {
	t.Helper()
	it.rec, it.reg.Origin = rec, o
	b := &batch{items: []item{*it}, records: []topics.Decoded{{Record: rec, Registration: it.reg}}}
	require.Empty(t, s.classifier.decodeRange(t.Context(), b, 0, 1))
	it.decoded = &b.records[0]
}

// TestAgainIsTheFiltersJudgement: whoever asks why is told what the session itself
// makes of a record, whatever is wrong with it.
func TestAgainIsTheFiltersJudgement(t *testing.T) {
	t.Parallel()
	router, err := topics.New(topics.Names{
		Raw: `^raw-ingest\.(.+)$`, Operator: "dedup-operator", Clean: "clean.$1", Duplicates: "duplicates", DeadLetter: "dead-letter",
		TenantFromTopic: `^raw-ingest\.([^.]+)`,
	})
	require.NoError(t, err)
	raw := "raw-ingest.acme"
	route, err := router.Route(raw)
	require.NoError(t, err)
	s := newSession(&env{cfg: &Config{Decoder: byHeader(1000)}})
	s.router.routes = map[string]*topics.Route{raw: route}
	again := decode.Evaluator{Router: router, Keyer: headerKey{}, MaxRecord: 1000}
	key := []kgo.RecordHeader{{Key: topics.HeaderKey, Value: []byte("1")}}
	for name, rec := range map[string]*kgo.Record{
		"a key":         {Key: []byte("acme:as2"), Headers: key, Value: []byte("x")},
		"none":          {Key: []byte("acme:as2"), Value: []byte("x")},
		"no scope":      {Key: []byte("acme"), Headers: key},
		"no record key": {Headers: key},
		"forged":        {Key: []byte("beta:as2"), Headers: key},
		"too large":     {Key: []byte("acme:as2"), Headers: key, Value: make([]byte, 2000)},
	} {
		rec.Topic = raw
		o := ledger.Origin{Ingress: ledger.IngressKafka, Offset: 7}
		var want ledger.Registration
		decodeOne(t, s, &item{reg: &want}, rec, o)
		got := again.Registration(rec, o)
		require.Equal(t, want, got, name)
		for _, entry := range []ledger.Entry{{Origin: o}, {PayloadSHA256: want.PayloadSHA256, HashMode: ledger.HashRaw}, {HashMode: ledger.HashRaw}} {
			res := ledger.Result{Entry: entry}
			v, reason := ledger.Decide(&want, &res)
			v2, reason2 := again.Decide(&got, &res)
			require.Equal(t, []any{v, reason}, []any{v2, reason2}, name)
		}
	}
}
