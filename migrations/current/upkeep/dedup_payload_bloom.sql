-- Gives an empty month the index that serves searches by payload hash until `dedup months
-- ensure` builds a B-tree. A registration does not write to it: dedup_summarize adds
-- ranges of pages once they are full. ledger/cold/upkeep_months_index.go has the same definition.
--
-- Each range has one Bloom filter, and a search reads them all. This false_positive_rate gives a
-- filter 4,019 bytes, so two fit in an index page. That size is prime because PostgreSQL tests the
-- bits (h1 + i * h2) % size: with many divisors, more values would test the same few bits.
-- Only the owner may call it.
create or replace function dedup_payload_bloom(p_month text) returns void
language plpgsql volatile
set search_path = pg_catalog, public, pg_temp
as $$
begin
    execute format('create index %I on public.%I using brin '
                   '(substr(payload_sha256, 1, 7) bytea_bloom_ops (n_distinct_per_range = 2400, false_positive_rate = 0.001603)) '
                   'with (pages_per_range = 64)', p_month || '_payload_bloom', p_month);
    -- The build summarized the first range. Each insert there would log the whole 4 KB summary.
    perform brin_desummarize_range(format('public.%I', p_month || '_payload_bloom')::regclass, 0);
end
$$;
