// Package ledger defines the deduplication contract: who registered a key first, the
// verdict on a record, and how far each raw partition is decided and committed.
//
// By default, under preset: hub, a numbered document is its own key. A tenant's channels keep
// those keys in one [SharedScope], and a registration's [Document] says what the copy does to
// its document. The first copy is NEW, an equal one in any envelope is SEEN, and a changed one
// is DRIFT, whose reason tells a new version from a resend and from a copy for review.
// [OutcomeOf] names the result. Other messages, and hubs without the preset, use the key of an
// envelope, header or field.
//
// Package cold implements the contract on PostgreSQL, the source of truth; package hot is the
// Redis cache. They never import each other, and this package imports no driver. Files named
// query_* define audit queries, cache_* combine the two tiers, and fast* implement
// durability: fast.
package ledger
