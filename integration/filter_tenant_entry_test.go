package integration

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"github.com/twmb/franz-go/pkg/sr/srfake"
)

// The filter starts with a pattern that selects only its first topic, and its file never has an entry.
//
//suite:full
func TestEntriesWithTenantsAreTakenUpAndRecovered(t *testing.T) {
	t.Parallel()
	const onPayments, onAvro = onFiles, onDoors
	registry := srfake.New()
	t.Cleanup(registry.Close)
	registry.SeedSchema("paid-value", 1, 1, sr.Schema{
		Schema: `{"type":"record","name":"Paid","fields":[{"name":"id","type":"string"},{"name":"shop","type":["null","string"]}]}`,
	})
	avro := func(shop string) *kgo.Record { return event("row", "\x00\x00\x00\x00\x01\x02a\x02\x08"+shop) }
	paid := func(tenant string) *kgo.Record {
		return event("row", `{"id":"p-1"}`, "tenant-id="+tenant, "dedup-scope=other:flow")
	}

	s := listedSetup("")
	s.Unprepared = true
	b, pg := bundleOnOwnPostgres(t, s)
	o := operate(t, b, true)
	onlyShop := []string{fmt.Sprintf(`DEDUP_TOPICS_RAW=^raw-ingest\.(%s\.shop)$`, o.id), "DEDUP_SCHEMA_REGISTRY_URL=" + registry.URL()}
	start := func() { o.f = o.start(t, 0, append(slices.Clone(onlyShop), oneSession)...) }
	start()
	require.Equal(t, "NEW", o.verdictsOn(t, onShop, event("acme:orders", "x", "dedup-key=1")))
	backup := o.copyData(t, pg)

	entries := fmt.Sprintf("DEDUP_TOPICS_IDS=%s={id: /id, tenant: header:tenant-id, flow: pay, window: 9d, window_clock: record, clean: %s},"+
		"%s={id: /id, tenant: /shop, flow: sales, clean: %s}", o.raw[onPayments], o.clean[onPayments], o.raw[onAvro], o.clean[onAvro])
	old := paid("acme")
	old.Timestamp = time.Now().Add(-10 * 24 * time.Hour)
	o.command(t, append(slices.Clone(onlyShop), entries), "config", "activate")
	require.Equal(t, "NEW NEW NEW SEEN INVALID", o.verdictsOn(t, onPayments, old, paid("acme"), paid("beta"), paid("acme"), paid("")))
	require.Equal(t, "NEW NEW SEEN", o.verdictsOn(t, onAvro, avro("acme"), avro("beta"), avro("beta")))

	t.Log("the backup has neither the entries nor their keys")
	o.f.term(t)
	o.putBack(t, pg, backup)
	start()
	resent := paid("beta")
	require.Equal(t, "SEEN NEW", o.verdictsOn(t, onPayments, resent, paid("a b")))
	require.Equal(t, "SEEN NEW", o.verdictsOn(t, onAvro, avro("acme"), avro("gama")))

	server := o.f.server()
	require.Contains(t, o.command(t, server, "explain", fmt.Sprintf("%s/0/%d", resent.Topic, resent.Offset)), "beta:pay")
	refused := o.act(t, "redrive", resent.Topic+"/0/4")
	require.Contains(t, refused.stdout+refused.stderr, "tenant.missing")

	require.Positive(t, o.rowsOf(t, "beta"))
	o.erase(t, "beta")
	require.Zero(t, o.rowsOf(t, "beta"))
	require.Equal(t, "NEW SEEN", o.verdictsOn(t, onPayments, paid("beta"), paid("acme")))
	o.f.term(t)
}
