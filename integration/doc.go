// Package integration tests the built program, as child processes, against real
// Kafka, Redis and PostgreSQL.
//
// A test creates a bundle (its own topics, group, database and Redis prefix), starts
// filters, produces records and injects faults. Package invariants then compares
// the outputs with what the test sent; it shares no verdict logic with the program.
package integration
