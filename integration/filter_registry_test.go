package integration

import (
	"encoding/hex"
	"fmt"
	"math"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
)

//suite:full
func TestManyUnknownSchemasDelayTheirPartitionOnce(t *testing.T) {
	t.Parallel()
	e, _ := withShopSchema(t, keyedByID)
	e.f = e.start(t, 0)
	var sent []*kgo.Record
	for id := range 500 { // a wait for each would outlast the test
		sent = append(sent, inHex(t, fmt.Sprintf("00%08x00", 100+id)))
	}
	verdicts := e.verdicts(t, e.send(t, append(sent, inHex(t, shopOrder1))...)...)
	require.Equal(t, []string{"INVALID avro.unknown_schema", "NEW"}, verdicts[499:])
}

//suite:full
func TestRedeliveryKeepsItsVerdictWithoutItsSchema(t *testing.T) {
	t.Parallel()
	e, refusals := withShopSchema(t, keyedByID)

	e.f = e.start(t, 0)
	e.verdicts(t, e.send(t, inHex(t, shopOrder2))...)
	e.f.term(t)
	at := e.send(t, inHex(t, "000000006300"), inHex(t, shopOrder1))
	// The ledger as a filter leaves it that has registered both and crashed before the commit.
	e.asOwner(t, `insert into dedup_ledger select (jsonb_populate_record(l, jsonb_build_object(
			'key', 'json:1', 'h', dedup_digest(scope, 'json:1'), 'origin_offset', 2))).* from dedup_ledger l;
		update dedup_position set d_offset = 3 where d_offset = 1`)

	refusals.Store(math.MaxInt32)
	e.f = e.launch(t, 0)
	e.f.awaitReason(t, at[1]+" was accepted with schema 7")
	refusals.Store(0)
	require.Equal(t, []string{"INVALID avro.unknown_schema", "NEW"}, e.verdicts(t, at...))
}

// Release 0.3.0 did not decode such a value, so the extractor content hashed its bytes.
//
//suite:full
func TestResendFindsTheKeyOfAnUndecodedOriginal(t *testing.T) {
	t.Parallel()
	e, _ := withShopSchema(t, `- {match: "shop:orders", extractors: [content]}`)
	e.f = e.start(t, 0)
	require.Equal(t, []string{"NEW"}, e.verdicts(t, e.send(t, inHex(t, shopBody1))...))
	require.Equal(t, []string{"SEEN"}, e.verdicts(t, e.send(t, withShopHeader(t, shopBody1))...))
}

// The AvroSerializer of confluent-kafka 2.16.2 wrote the orders 1 and 2 of shop 5, with the
// schema's ID 7 in the value or its GUID in a header.
const (
	shopSchema  = `{"type":"record","name":"Order","fields":[{"name":"shop","type":"long"},{"name":"id","type":"long"}]}`
	shopOrder1  = "00000000070a02"
	shopOrder2  = "00000000070a04"
	shopBody1   = "0a02"
	shopHeader  = "0189791762233641869674299b90a802e2"
	shopGUID    = "89791762-2336-4186-9674-299b90a802e2"
	shopSwapped = `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"shop","type":"long"}]}`
)

// withShopSchema gives the source topic's subject the schema 7 in a context. In the default
// context, that ID reads the shop as the order's ID. The next refusals requests get a 404.
func withShopSchema(t *testing.T, flows string) (e *existing, refusals *atomic.Int64) {
	t.Helper()
	e, refusals = withExistingTopic(t, newBundle(t, setup{Partitions: 2, NoTopics: true, Flows: flows}), nil), new(atomic.Int64)
	e.registry.SeedSchema("swapped-value", 1, 7, sr.Schema{Schema: shopSwapped})
	e.registry.SeedSchema(":.shop:"+e.source+"-value", 1, 7, sr.Schema{Schema: shopSchema})
	e.registry.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if refusals.Add(-1) >= 0 {
			http.Error(w, `{"error_code":40403}`, http.StatusNotFound)
			return true
		}
		if strings.HasSuffix(r.URL.Path, shopGUID) {
			r.URL.Path, r.URL.RawQuery = "/schemas/ids/7", "subject="+e.source+"-value"
		}
		return false
	})
	return e, refusals
}

func withShopHeader(t *testing.T, value string) *kgo.Record {
	t.Helper()
	guid, err := hex.DecodeString(shopHeader)
	require.NoError(t, err)
	rec := inHex(t, value)
	rec.Headers = []kgo.RecordHeader{{Key: "__value_schema_id", Value: guid}}
	return rec
}

//suite:full
func TestRegistryLagsAndHasContexts(t *testing.T) {
	t.Parallel()
	e, refusals := withShopSchema(t, keyedByID)
	e.f = e.start(t, 0, "DEDUP_SCHEMA_REGISTRY_UNKNOWN_WAIT=1h")
	refusals.Store(1)
	at := e.send(t, inHex(t, shopOrder1), inHex(t, shopOrder2), withShopHeader(t, shopBody1), inHex(t, "000000000000000007"+shopBody1))
	require.Equal(t, []string{"NEW", "NEW", "SEEN", "SEEN"}, e.verdicts(t, at...))

	e.send(t, inHex(t, "000000006300"))
	e.f.awaitReason(t, "lacks schema 99")
	require.Equal(t, []string{"NEW"}, e.verdicts(t, e.send(t, &kgo.Record{Partition: 0, Value: []byte(`{"id":3}`)})...), "other partitions go on")
}
