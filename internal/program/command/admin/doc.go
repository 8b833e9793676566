// Package admin implements operator commands that act directly on Kafka and PostgreSQL.
// Skip, Repair, Adopt and Retire fail if the partition's position is uncertain or a filter
// is processing it. Each then runs one PostgreSQL transaction that writes an audit event
// and replaces the fencing token, which stops stale sessions.
//
// FindHanging and EndHanging handle transactions that lack their end markers.
//
// Kafka 4.3.1 treats a leaderless partition as deleted when it sends markers: it skips the
// marker and completes the transaction. A single broker gives up all leadership during a
// clean shutdown, so a commit at that moment gets no markers:
//
//	the filter commits, the coordinator writes PrepareCommit and answers "committed"
//	the controller takes the leaders away, the broker is stopping
//	the coordinator finds no leader, skips all markers and writes CompleteCommit
//	the broker restarts, and the markers are never sent
//
// read_committed consumers then cannot read its records or any later ones, and the group's
// offset stays unstable. kafka-transactions.sh can only abort it, which would lose
// committed records.
package admin
