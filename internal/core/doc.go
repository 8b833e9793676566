// Package core holds what the core (processor, topics, ledger and migrations) shares with the layers
// above it, and what users must not import: stored formats, the types of queries, and readers of
// Kafka ranges. It imports only the core and base.
//
// Read processor/pipeline.go first, which uses them, and then kafkarange.
package core
