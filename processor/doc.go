// Package processor is the Kafka duplicate filter. It consumes raw topics,
// registers each record in the ledger and produces it to clean, duplicates or
// dead-letter, in one transaction with the consumer offsets.
//
// A [Processor] runs one or more sessions, each with its own Kafka client, group
// membership and transactional ID. Start reading at:
//
//	processor.go  session supervision and the watchdog
//	session.go    a session's loop, and the owners of its state
//	pipeline.go   the steps of a batch (ARCHITECTURE §4)
//	position.go   the rule for a partition's start offset
//	recovery.go   restoring lost ledger rows from the output topics
//	client.go     the Kafka client and its transactions
//
// Each owner's files start with its name in session, such as starter.go and starter_fencing.go.
//
// The package imports no database driver. It reaches the ledger through the
// interfaces in config.go.
package processor
