// Package cold implements the ledger on PostgreSQL, the source of truth for keys and
// partition positions.
//
// Each decision is one SQL function call with autocommit, so no lock is held while
// PostgreSQL waits for the client. If a response is lost, a retry with the same origin
// gets the same verdict.
//
// Start at register.go. A file's name begins with its job. Most jobs are folders of
// migrations/current, which has their SQL: register, match, versions, feeds, history,
// rejections, recover, api, operator, import, counts and upkeep. The others are:
//
//	connect   the pools, and the checks of the server behind them
//	encode    parameters and results in PostgreSQL's binary format
//	position  a raw partition's fencing token, offsets and gaps
//	query     searches for auditors
//	rules     the active key rules
//	slots     the number of a process within its consumer group
package cold
