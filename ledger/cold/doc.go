// Package cold implements the ledger on PostgreSQL, the source of truth for keys and
// partition positions.
//
// Each decision is one SQL function call with autocommit, so no lock is held while
// PostgreSQL waits for the client. If a response is lost, a retry with the same origin
// gets the same verdict.
package cold
