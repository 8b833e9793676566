// Package ledgertest is a conformance suite for ledger implementations.
//
// Exercise sends seeded random chunks in two phases. First one session's results are
// compared with Reference, an in-memory model. Then writers race for the same keys and
// their history is checked: one owner per key and window, stable redeliveries, consecutive
// duplicate ordinals and matching totals.
//
// DEDUP_TEST_SEED repeats the random choices, but not the scheduling.
package ledgertest
