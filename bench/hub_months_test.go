package main

import (
	"bytes"
	"crypto/sha256"
	"flag"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/rig"
)

var ledgerRows = flag.Int64("rows", 10_000_000, "the rows of BenchmarkClosedMonths")

// Half of the sellers count their invoices up, and half draw their numbers.
const sellers = 1000

// invoicesSQL gives preload rows with the keys of sellersInvoice. The newest month has the highest numbers.
const invoicesSQL = `
insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow, document_kind)
select hashint8extended(i, 1), $3, $3, $4::timestamptz + interval '120 days', 3, d.scope,
       replace(replace(d.key, '4098765000000', (4098765000000 + i % 1000)::text), 'RE-100000000',
               'RE-' || case when i % 1000 < 500 then (100000000 - i / 1000 - 1)::text else left(md5(i::text), 12) end),
       sha256(int8send(i)), 'raw', 'as2', d.document_kind
from first_invoice d, (select generate_series($1::bigint, $2::bigint) i) x`

func (h *hub) sellersInvoice(n int, random bool) {
	seller, number := n%(sellers/2), fmt.Sprint(100_000_000+n/(sellers/2))
	if random {
		seller, number = seller+sellers/2, fmt.Sprintf("%.6x", sha256.Sum256(fmt.Append(nil, n)))
	}
	file := bytes.Replace(invoiceFile(&h.stage.flows[0], 0, 1), []byte("RE-1~"), []byte("RE-"+number+"~"), 1)
	h.send(h.stage.raw, "acme:as2", bytes.ReplaceAll(file, []byte("4098765000000"), fmt.Append(nil, 4098765000000+seller)))
}

// BenchmarkClosedMonths counts PostgreSQL's buffer misses for new invoices in a ledger of seven months, with
// buffers for half of the key indexes. The base runs first, and the working tree then upgrades its ledger.
func BenchmarkClosedMonths(b *testing.B) {
	const known, step = 700, 15_000
	s, builds := hubBuilds(b, &options{buffers: fmt.Sprint(*ledgerRows*14>>20, "MB")})
	h, ctx, figures, next := newHub(b, s, builds[0]), b.Context(), spreads{}, 0
	conn, err := pgx.Connect(ctx, h.db.AdminURL)
	require.NoError(b, err)
	defer conn.Close(ctx)
	number := func(sql string) (n float64) {
		require.NoError(b, conn.QueryRow(ctx, sql).Scan(&n))
		return n
	}
	filter := func(count int, random bool) {
		for end := next + count; next < end; next++ {
			h.sellersInvoice(next, random)
		}
		h.start()
		h.receive(count)
		h.stop()
		require.NoError(b, rig.Until(ctx, func() (bool, error) { // a backend reports its counts when it ends
			return number(`select count(*) from pg_stat_activity where usename = 'dedup_app'`) == 0, nil
		}))
	}
	filter(known, false)
	_, err = conn.Exec(ctx, `create temporary table first_invoice as select * from dedup_ledger where origin_offset = 0`)
	require.NoError(b, err)
	require.NoError(b, preload(ctx, conn, invoicesSQL, *ledgerRows, 7))
	_, err = conn.Exec(ctx, `update dedup_scope set max_window = 185 * 86400;
		update dedup_ledger set first_seen_at = first_seen_at - make_interval(months => (origin_offset % 7)::integer) where origin_topic is not null`)
	require.NoError(b, err)
	_, err = h.program.With("DEDUP_POSTGRES_URL="+h.db.OwnerURL).Command(ctx, "months", "ensure")
	require.NoError(b, err)
	figures.add(number(`select pg_size_bytes(current_setting('shared_buffers')) / sum(pg_relation_size(oid)) from pg_class where relname ~ '^dedup_ledger.*_h_idx'`), "buffers over key indexes")
	figures.add(number(`select count(*) from pg_class where relname ~ '^dedup_ledger.*_prefix'`), "months with a prefix index")

	const misses = `select sum(heap_blks_read + idx_blks_read) from pg_statio_user_tables where relname like 'dedup_ledger%'`
	for _, of := range builds {
		h.program.Path = of.path
		require.NoError(b, h.program.Migrate(ctx, h.db.OwnerURL))
		for _, numbers := range []string{"consecutive", "random"} {
			filter(step, numbers == "random") // fills the buffers
			for range 3 {
				before := number(misses)
				filter(step, numbers == "random")
				figures.add((number(misses)-before)/step, "misses an invoice,", numbers, "numbers,", of.name)
			}
		}
	}
	figures.print()
	for n := range known {
		h.sellersInvoice(n, false)
	}
	filter(1, false)
	require.InDelta(b, known, number(`select sum(count) from dedup_hour where status = 'SEEN'`), 0, "the known numbers of every month are held")
}
