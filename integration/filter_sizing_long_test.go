//go:build long

package integration

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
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

// It prints the sizes of plain messages that docs/operator/capacity.md gives.
func TestBytesPerJSONMessage(t *testing.T) {
	t.Parallel()
	const messages = 100_000
	b := newBundle(t, setup{Partitions: 1})
	f := b.start(t, 0, oneSession)
	orders := make([]message, messages)
	random := rand.NewChaCha8([32]byte{})
	for i := range orders {
		orders[i] = randomOrder(t, random)
	}
	for range 2 { // each order and its resend
		for some := range slices.Chunk(orders, 10_000) {
			b.produce(t, some...)
			b.awaitDrained(t)
		}
	}
	f.term(t)

	inPostgres := func(table string) int64 {
		return ask[int64](t, b, `select sum(pg_total_relation_size(oid))::bigint from pg_class where relkind = 'r' and relname ~ '^`+table+`_'`) / messages
	}
	open := inPostgres("dedup_ledger")
	b.command(t, []string{"DEDUP_POSTGRES_URL=" + b.db.OwnerURL, "DEDUP_MONTHS_PREFIX_INDEX=all", "DEDUP_MONTHS_PAYLOAD_INDEX=all"}, "months", "ensure")
	closed := inPostgres("dedup_ledger")
	t.Logf("PostgreSQL: %d bytes in an open month, %d in a closed one, %d for a resend's event", open, closed, inPostgres("dedup_(sighting|pack)"))
	require.Greater(t, closed, open)

	inKafka := func(topic string) (size int64) {
		folders, err := b.admin.DescribeAllLogDirs(t.Context(), kadm.TopicsSet{topic: {0: {}}})
		require.NoError(t, err)
		folders.Each(func(folder kadm.DescribedLogDir) { size += folder.Size() })
		require.Positive(t, size, topic)
		return size / messages
	}
	t.Logf("Kafka, for a value of %d bytes: %d in clean, %d in duplicates", len(orders[0].Value), inKafka(b.clean[0]), inKafka(b.duplicates))
}

// randomOrder has about 500 bytes. Its values are UUIDs, so only its field names compress.
func randomOrder(t *testing.T, random io.Reader) message {
	t.Helper()
	var ids []any
	for range 9 {
		id, err := uuid.NewRandomFromReader(random)
		require.NoError(t, err)
		ids = append(ids, id)
	}

	value := fmt.Appendf(nil, `{"id":"%s","customer":"%s","shipTo":"%s","billTo":"%s","lines":[{"product":"%s","quantity":1},`+
		`{"product":"%s","quantity":2},{"product":"%s","quantity":1},{"product":"%s","quantity":4}],"payment":"%s"}`, ids...)
	return keyed("acme:orders", fmt.Sprint(ids[0]), value)
}
