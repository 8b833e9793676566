package query

import (
	"fmt"
	"strings"
)

// SQL fragments for listing months; c is a month's table.
const (
	// FromMonths uses "offset 0" to force one lookup per month. With stale catalog statistics
	// a join takes longer than the search.
	FromMonths = `
from pg_inherits i cross join lateral (select oid, relname, reltuples from pg_class where oid = i.inhrelid offset 0) c
where i.inhparent = 'public.dedup_ledger'::regclass and c.relname ~ '^dedup_ledger_[0-9]{4}_[0-9]{2}$'`

	MonthName = `replace(right(c.relname, 7), '_', '-')`

	monthPages = `coalesce(pg_relation_size(c.oid), 0) / current_setting('block_size')::bigint`

	// ServesPrefixes is true if any valid index starts with (scope, key).
	ServesPrefixes = `
(select count(*) > 0 from pg_index x
        where x.indrelid = c.oid and x.indisvalid and x.indpred is null and x.indnkeyatts >= 2
          and pg_index_column_has_property(x.indexrelid, 1, 'orderable')
          and (select attname from pg_attribute where attrelid = c.oid and attnum = x.indkey[0]) = 'scope'
          and (select attname from pg_attribute where attrelid = c.oid and attnum = x.indkey[1]) = 'key')`
)

// OrNull maps "" to SQL NULL.
func OrNull(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

// seenSince skips the events d before a time, and their months. With >=, a month without current
// statistics could be read by the index on the time, and not by that on the key.
func seenSince(t string) string {
	return fmt.Sprintf("(d.seen_at > %[1]s or d.seen_at = %[1]s)", t)
}

// BothForms returns the union of a statement on the events that are rows and of the same on those that are
// packed. It is for a statement that takes the first few of dedup_event, of which it would sort all packed ones.
func BothForms(sql string) string {
	rows := strings.ReplaceAll(sql, "dedup_event ", "dedup_sighting ")
	packed := strings.ReplaceAll(sql, "dedup_event ", "dedup_packed ")
	return "(" + rows + ") union all (" + packed + ")"
}
