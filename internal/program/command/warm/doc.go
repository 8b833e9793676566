// Package warm refills the Redis cache from the ledger's live rows, for `dedup warm`.
//
// It scans month partitions newest first, one page range at a time, so memory use and
// snapshot age do not grow with the ledger. A concurrently written row may be missed or
// read twice. Both are harmless, because registration writes its own cache entry.
package warm
