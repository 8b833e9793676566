package config_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func evaluatorOf(tb testing.TB, c *config.Config) *decode.Evaluator {
	tb.Helper()
	set, err := c.Rules()
	require.NoError(tb, err)
	router, err := c.Router()
	require.NoError(tb, err)
	input, err := c.Input()
	require.NoError(tb, err)
	return &decode.Evaluator{Router: set.Route(router), Input: input, Keyer: rules.NewKeyer(set), MaxRecord: 1 << 20}
}

func evaluate(t *testing.T, file string) *decode.Evaluator {
	t.Helper()
	e, err := explainText(t, file)
	require.NoError(t, err)
	return evaluatorOf(t, e.Config)
}

// recordOf takes an empty key or value as null.
func recordOf(topic, key, value string, headers ...string) *kgo.Record {
	rec := &kgo.Record{Topic: topic}
	if key != "" {
		rec.Key = []byte(key)
	}
	if value != "" {
		rec.Value = []byte(value)
	}
	for _, h := range headers {
		name, text, _ := strings.Cut(h, "=")
		rec.Headers = append(rec.Headers, kgo.RecordHeader{Key: name, Value: []byte(text)})
	}
	return rec
}

func TestAnEntrySaysWhereTheTenantIs(t *testing.T) {
	t.Parallel()
	e := evaluate(t, `
builtin_rules: false
flows: [{match: "*:as2", extractors: [json], json_pointers: [/no]}]
topics:
  scope_from: [header, key]
  ids:
    header: {id: /id, tenant: "header:Tenant", flow: pay}
    field: {id: /id, tenant: /of/tenant}
    key: {id: "header:id", tenant: record-key}
    none: {id: "/id,record-key", tenant: none}`)
	const id = `{"id":1,"no":2}`
	const unknown = ledger.UnreadableScope

	for _, c := range []struct {
		rec  *kgo.Record
		want string
	}{
		{recordOf("header", "beta:as2", id, "Tenant=acme", "dedup-scope=beta:as2"), "acme:pay json:1"},
		{recordOf("header", "", id, "Tenant=acme", "tenant=beta"), "acme:pay json:1"},
		{recordOf("header", "", id, "TENANT=beta"), "beta:pay json:1"},
		{recordOf("header", "", id, "Tenant=a b"), "_c8687a08aa5d6ed2044328fa6a697ab8:pay json:1"},
		{recordOf("header", "", id, "Tenant=_x"), topics.TenantName([]byte("_x")) + ":pay json:1"},
		{recordOf("header", "acme:pay", id, "Tenant="), unknown + " tenant.missing"},
		{recordOf("header", "row", "", "Tenant=acme"), "acme:pay " + ledger.ReasonTombstone},
		{recordOf("header", "row", ""), "default:pay " + ledger.ReasonTombstone},
		{recordOf("field", "", `{"id":1,"of":{"tenant":7}}`), "7:field json:1"},
		{recordOf("field", "", `{"id":1,"x":NaN,"of":{"tenant":"a"}}`), "a:field json:1"},
		{recordOf("field", "", `{"of":{"tenant":"a"}}`), "a:field json.pointer_not_found"},
		{recordOf("field", "", `{"id":1,"of":{"tenant":null}}`), unknown + " tenant.missing"},
		{recordOf("field", "", `{"id":1,"of":{"tenant":"a","tenant":"b"}}`), unknown + " json.duplicate_member"},
		{recordOf("field", "", `{"id":1,"of":{"tenant":"a"}`), unknown + " json.not_json"},
		{recordOf("field", "", "\x00\x00\x00\x00\x01\x02a"), unknown + " avro.no_registry"},
		{recordOf("field", "row", ""), "default:field " + ledger.ReasonTombstone},
		{recordOf("key", "acme", "", "id=1"), "acme:key headers:1"},
		{recordOf("key", "", "", "id=1"), unknown + " tenant.missing"},
		{recordOf("none", "acme", id), "default:none json:acme/1"},
		{recordOf("raw-ingest.none", "acme:as2", id), "acme:as2 json:2"},
	} {
		r := e.Registration(c.rec, ledger.Origin{})
		got := r.TenantFlow + " " + r.Reason
		if len(r.Keys) > 0 {
			got += r.Keys[0].Key
			require.Equal(t, r.TenantFlow, r.Keys[0].Scope)
		}
		require.Equal(t, c.want, got, "%s %q", c.rec.Topic, c.rec.Value)
	}
	require.NotEqual(t, "_x", topics.TenantName([]byte("_x")))
}

func TestAnEntrySelectsExactlyItsTopic(t *testing.T) {
	t.Parallel()
	router := evaluate(t, `
topics:
  ids:
    pay.v2: {id: /id, tenant: /tenant, clean: paid}
    raw-ingest.shop: {id: /id, clean: sold}`).Router

	for topic, kind := range map[string]topics.Kind{
		"pay.v2": topics.KindRaw, "pay-v2": topics.KindNone, "dr.pay.v2": topics.KindNone, "paid": topics.KindClean, "sold": topics.KindClean,
	} {
		require.Equal(t, kind, router.Kind(topic), topic)
		if kind == topics.KindRaw {
			require.Regexp(t, router.Pattern(), topic)
		} else {
			require.NotRegexp(t, router.Pattern(), topic)
		}
	}
	clean, err := router.Clean("raw-ingest.shop")
	require.NoError(t, err)
	require.Equal(t, "sold", clean)
}

func TestTheWindowOfAListedTopic(t *testing.T) {
	t.Parallel()
	e := evaluate(t, `
preset: hub
flows:
  - {match: "vip:*", window: 60d, window_clock: ledger}
  - {match: "*:*", key: "hdr:short*", window: 4d}
topics:
  ids:
    raw-ingest.plain: dedup-key
    own: {id: dedup-key, tenant: record-key, window: 9d, window_clock: record}`)

	for _, c := range []struct {
		rec         *kgo.Record
		days        int
		recordClock bool
	}{
		{recordOf("raw-ingest.plain", "acme:as2", "x", "dedup-key=as2:1"), 30, false},
		{recordOf("raw-ingest.plain", "acme:as2", "x", "dedup-key=short"), 4, false},
		{recordOf("raw-ingest.edi", "acme:as2", "x", "dedup-key=as2:1"), 7, false},
		{recordOf("own", "acme", "x", "dedup-key=as2:1"), 9, true},
		{recordOf("own", "acme", "x", "dedup-key=short"), 9, true},
		{recordOf("own", "vip", "x", "dedup-key=1"), 60, false},
	} {
		r := e.Registration(c.rec, ledger.Origin{})
		name := fmt.Sprintf("%s %s %s", c.rec.Topic, c.rec.Key, c.rec.Headers[0].Value)
		require.Equal(t, time.Duration(c.days)*setting.Day, r.Keys[0].Window, name)
		require.Equal(t, c.recordClock, r.RecordClock, name)
	}
}

func TestAListedTopicShowsNoWindowOfAFormat(t *testing.T) {
	t.Parallel()
	e, err := explainText(t, "preset: hub\ntopics: {ids: {own: {id: /id, tenant: none, window: 200d}}}")
	require.NoError(t, err)

	settings, _ := e.Set.ExplainOn("own", "default:own", "")
	var windows []string
	for _, s := range settings {
		for _, c := range s.Choices {
			if s.Name == "window" {
				windows = append(windows, c.Rule.Path+" "+c.Value)
			}
		}
	}
	require.Equal(t, []string{"topics.ids 200d"}, windows)
}

// BenchmarkEntry decodes the same events with the tenant in each place. Compare the results of one run.
func BenchmarkEntry(b *testing.B) {
	for _, tenants := range []int{200, 20_000} {
		records := make([]*kgo.Record, tenants)
		for n := range records {
			tenant := fmt.Sprintf("tenant-%d", n)
			value := fmt.Sprintf(`{"id":"event-%d","type":"paid","items":[%s{}],"tenant":%q}`,
				n, strings.Repeat(`{"sku":"A-1000","quantity":2,"price":"19.90"},`, 10), tenant)
			records[n] = recordOf("raw-ingest.pay", tenant+":pay", value, "tenant="+tenant)
		}

		for _, c := range [][2]string{{"scope", "/id"}, {"header", "{id: /id, tenant: header:tenant}"}, {"field", "{id: /id, tenant: /tenant}"}} {
			b.Run(fmt.Sprintf("%d/%s", tenants, c[0]), func(b *testing.B) {
				cfg := config.Default()
				cfg.Topics.IDs = map[string]string{"raw-ingest.pay": c[1]}
				topic := evaluatorOf(b, cfg).Topic("raw-ingest.pay")
				for n := 0; b.Loop(); n++ {
					if r, _ := topic.Registration(b.Context(), records[n%tenants], ledger.Origin{}); r.Reason != "" {
						b.Fatal(r.Reason)
					}
				}
			})
		}
	}
}
