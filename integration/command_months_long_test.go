//go:build long

package integration

import "testing"

// A search by payload hash scans the rows that the bloom index lacks.
func TestFilterSummarizesNewRows(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	b.asOwner(t, "select dedup_month('2001-01-15')")
	// At three rows a page, these fill more than the 16,384 pages of one step.
	b.asOwner(t, "alter table dedup_ledger_2001_01 set (autovacuum_enabled = off, fillfactor = 10)")
	b.asOwner(t, `insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
		select n, '2001-01-15', '2001-01-15', '2001-01-16', 3, 'acme:as2', 'hdr:' || lpad(n::text, 120, '0'), sha256(int4send(n)), 'raw', 'as2'
		from generate_series(1, 50000) n`)
	b.start(t, 0)
	b.awaitSQL(t, `select pg_relation_size('dedup_ledger_2001_01_payload_bloom') > 4 * 8192`)
	b.asOwner(t, `do $$ begin
		assert pg_relation_size('dedup_ledger_2001_01') / 8192 / 64 - brin_summarize_new_values('dedup_ledger_2001_01_payload_bloom') >= 255,
			'ranges had no summary'; end $$`)
}
