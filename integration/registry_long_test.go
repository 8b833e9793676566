//go:build long

package integration

import (
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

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

func TestRedeliveryKeepsItsVerdictWithoutItsSchema(t *testing.T) {
	t.Parallel()
	e, refusals := withShopSchema(t, keyedByID)

	e.f = e.start(t, 0)
	e.verdicts(t, e.send(t, inHex(t, shopOrder2))...)
	e.f.term(t)
	at := e.send(t, inHex(t, "000000006300"), inHex(t, shopOrder1))
	// The ledger as a filter leaves it that has registered both and crashed before the commit.
	e.asOwner(t, `insert into dedup_ledger select (jsonb_populate_record(l, jsonb_build_object(
			'key', 'json:1', 'h', dedup_digest_1(scope, 'json:1'), 'origin_offset', 2))).* from dedup_ledger l;
		update dedup_position set d_offset = 3 where d_offset = 1`)

	refusals.Store(math.MaxInt32)
	e.f = e.launch(t, 0)
	e.f.awaitReason(t, at[1]+" was accepted with schema 7")
	refusals.Store(0)
	require.Equal(t, []string{"INVALID avro.unknown_schema", "NEW"}, e.verdicts(t, at...))
}

// Release 0.3.0 did not decode such a value, so the extractor content hashed its bytes.
func TestResendFindsTheKeyOfAnUndecodedOriginal(t *testing.T) {
	t.Parallel()
	e, _ := withShopSchema(t, `- {match: "shop:orders", extractors: [content]}`)
	e.f = e.start(t, 0)
	require.Equal(t, []string{"NEW"}, e.verdicts(t, e.send(t, inHex(t, shopBody1))...))
	require.Equal(t, []string{"SEEN"}, e.verdicts(t, e.send(t, withShopHeader(t, shopBody1))...))
}
