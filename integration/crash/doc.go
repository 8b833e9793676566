// Package crash is the crash suite. It breaks the filter at every step, and checks that no record
// is lost or doubled. It has only tests: `make test` makes 200 visits, and `make crash` 10,000.
//
// A visit combines three things:
//
//   - A point: a named place between two steps of the filter, a call of the ledger, or a request
//     to Kafka. The named places exist only under the build tag faultpoints, and the suite finds
//     them in the filter's source.
//   - A fault: the process dies, or a call fails, hangs, is cancelled or loses its answer.
//   - A shape: the kind of batch that the filter has in hand.
//
// After each visit, every raw record must have exactly one output, no key may be in clean twice,
// and the counts in PostgreSQL must match the outputs.
//
// Visits run in parallel lanes. Each lane has its own kfake broker and filter, and all share a real
// PostgreSQL and Redis. kfake does not fence zombies, so package integration tests that.
//
// Start at TestCrashAtEveryStep in crash_test.go. plan_test.go says how each point is reached,
// trap_test.go injects the faults, and books_test.go and accounts_test.go judge the result.
package crash
