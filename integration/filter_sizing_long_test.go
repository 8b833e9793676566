//go:build long

package integration

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// It prints the sizes that docs/operator/capacity.md gives.
func TestBytesPerDocument(t *testing.T) {
	t.Parallel()
	const documents = 100_000
	measure := func(flows string, env ...string) (closed int64) {
		b := newBundle(t, setup{Partitions: 1, Flows: flows})
		f := b.start(t, 0, append(env, oneSession)...)
		invoices := make([]message, documents)
		for i := range invoices {
			value := bytes.Replace(edifactInvoice(strconv.Itoa(1e6+i), "0930", 100).Value, []byte("-0042"), fmt.Appendf(nil, "-%06d", i), 1)
			invoices[i] = message{Key: "acme:as2", Value: bytes.Replace(value, []byte("4098765000014"), fmt.Appendf(nil, "4098765%06d", i%1000), 1)}
		}
		for some := range slices.Chunk(invoices, 10_000) {
			b.produce(t, some...)
			b.awaitDrained(t)
		}
		f.term(t)
		size := func(pattern string) int64 {
			return ask[int64](t, b, `select sum(pg_relation_size(oid))::bigint from pg_class where relname ~ '`+pattern+`'`) / documents
		}
		open := size("^dedup_ledger_")
		b.command(t, append(env, "DEDUP_POSTGRES_URL="+b.db.OwnerURL, "DEDUP_MONTHS_PREFIX_INDEX=all", "DEDUP_MONTHS_PAYLOAD_INDEX=all"), "months", "ensure")
		closed = size("^dedup_ledger_")
		t.Logf("%s%v: %d bytes in an open month, %d in a closed one; key index %d", flows, env, open, closed, size("^dedup_ledger_.*_h_idx$"))
		return closed
	}
	require.Less(t, measure("", "DEDUP_PRESET=hub"), measure(`- {match: "*:*", aliases: [document]}`))
}
