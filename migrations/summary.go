package migrations

import (
	"fmt"
	"slices"
	"strings"
)

// summary returns the SQL comments that open a plan: what is pending, and which
// migrations block, scan or rewrite tables.
func summary(planned []Planned) string {
	pending := slices.DeleteFunc(slices.Clone(planned), func(p Planned) bool { return p.Name == functionsName || p.Name == afterName })
	if len(pending) == 0 {
		return "-- Summary: no migration is pending. `dedup migrate up` renews privileges, creates upcoming months\n" +
			"-- and finishes an interrupted index build.\n--\n"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "-- Summary: %d of %d migrations pending.\n", len(pending), Version())
	if int64(len(pending)) == Version() {
		return b.String() + "-- The database has no ledger yet, so no table in use is locked, scanned or rewritten.\n--\n"
	}
	for _, p := range pending {
		fmt.Fprintf(&b, "--   %s: %s\n", p.Name, p.impact())
	}
	return b.String() + "--\n"
}

// impact omits the locks that let reads and writes go on.
func (p Planned) impact() string {
	var reads, writes, scans, rewrites []Table
	for _, s := range p.Statements {
		scans, rewrites = append(scans, s.Scans...), append(rewrites, s.Rewrites...)
		for _, l := range s.Locks {
			switch l.blocks() {
			case blocksAll:
				reads = append(reads, l.Table)
			case blocksWrites:
				writes = append(writes, l.Table)
			}
		}
	}
	writes = slices.DeleteFunc(writes, func(t Table) bool { return slices.Contains(reads, t) })
	var parts []string
	add := func(effect string, names []Table) {
		if slices.Sort(names); len(names) > 0 {
			parts = append(parts, effect+" "+strings.Join(slices.Compact(names), ", "))
		}
	}
	add("blocks reads and writes of", reads)
	add("blocks writes to", writes)
	if len(parts) == 0 {
		parts = append(parts, "blocks no further table")
	}
	add("scans", scans)
	add("rewrites", rewrites)
	if slices.ContainsFunc(p.Statements, func(s Statement) bool { return strings.Contains(s.SQL, "CREATE INDEX CONCURRENTLY") }) {
		parts = append(parts, "then builds an index online (see its comment for the locks)")
	}
	return strings.Join(parts, "; ")
}
