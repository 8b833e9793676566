// Package warm fills the hot tier from the ledger's live rows, for `dedup warm`.
//
// It walks the months by their pages, newest first, and holds one stretch of pages at a
// time, so neither memory nor the age of a snapshot grows with the ledger. A row that is
// added or updated meanwhile may be missed or met twice. Both are harmless: whoever
// registers a key writes its fact.
package warm
