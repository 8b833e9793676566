// Package processor is the Kafka duplicate filter. It consumes raw topics,
// registers each record in the ledger and produces it to clean, duplicates or
// dead-letter, in one transaction with the consumer offsets.
//
// A [Processor] runs one or more sessions, each with its own Kafka client, group
// membership and transactional ID. Start reading at:
//
//	processor.go  session supervision and the watchdog
//	loop.go       poll, decode, register, decide, produce, commit (ARCHITECTURE §4)
//	fair.go       dividing a backlog's batches among the partitions
//	commit.go     a batch's transaction and its outcome
//	overlap.go    judging and decoding the next batches meanwhile
//	session.go    the Kafka client and its transactions
//	position.go   the rule for a partition's start offset (ARCHITECTURE §4)
//	assign.go     applying that rule to assigned partitions
//	fencing.go    keeping stale sessions from writing
//	recovery.go   restoring lost ledger rows from the output topics
//	stale.go      holding a scope back until its partitions have recovered
//	cachecheck.go detecting lost rows with the cache (ARCHITECTURE §9)
//	timeout.go    smaller statements after one has timed out
//	failure.go    retries and their log lines
//
// The package imports no database driver. It reaches the ledger through the
// interfaces in config.go.
package processor
