// Package memledger states the ledger's rules for keys, changed copies, files and neighbors in Go.
// `dedup try` and ledgertest.Reference both judge with it. It has no review queue, positions or
// redeliveries, and stores only digests, so that millions of keys fit in memory.
//
// Each rule names its SQL function. The cases in integration/verdicts keep the two alike.
//
// Read register.go first.
package memledger
