// Command bench measures the filter on real services against its own limits:
//
//	go run ./bench [-messages N] [-repeat N] [-sessions N] [-phases LIST] [-o text|json] [-profile FILE]
//	go run ./bench -phases outage [-rate N] [-away D] [-messages N] [-repeat N]
//	go run ./bench -rows 30000000 [-months N] [-buffers SIZE] [-messages N] [-repeat N]
//	go run ./bench -replay [-messages N]
//	go run ./bench compare -base COMMIT [-workloads LIST] [-rounds N] [-records N] (see README.md)
//	go run ./bench peers [-workloads LIST] [-lanes LIST] (see peers/README.md)
//
// It fills a raw topic once, then in each repetition drains it with
//
//   - filter: `dedup run`, built here and run as a process of its own;
//   - copy: a plain exactly-once copy, the same loop without a ledger, likewise
//     a process of its own;
//   - outage (only if it is named): the filter at a backlog of its own, with more
//     messages coming at a fixed rate, while Redis is killed, Redis is frozen
//     (SIGSTOP: it takes connections and answers nothing), and PostgreSQL is
//     stopped for a minute. Each stretch has one as usual before and behind it,
//     and is told as a ratio to their mean. Redis and PostgreSQL are started for
//     it.
//
// Each phase has its own database, topics and consumer group, so none meets
// what another left. What the filter decided is compared with what was sent: a
// fast wrong answer is an error.
//
// With -rows it compares the filter on a ledger of that size with one that starts empty,
// and measures the WAL after a checkpoint and a search by payload hash.
//
// Nothing here is a test, and no test depends on a figure: other load on the
// machine changes them by half. Compare figures of one run only.
package main
