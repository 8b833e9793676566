// Command chaos injects faults into real services and checks every record.
//
//	make chaos SEED=7 MINUTES=30 ARGS='-only kill,pg-failover'
//
// The flag -h lists the options and the kinds of faults. The exit code is 1 if an
// invariant was violated.
//
// # Set-up
//
// All services are native processes: three Kafka brokers (three replicas, two in
// sync), PostgreSQL with a synchronous standby, and Redis with a replica and
// Sentinel. Two to four filters reach them through toxiproxy. Traffic is skewed and
// has resends, changed resends, malformed and oversize records, and transactions of
// which half abort. The seed fixes the traffic and the order of faults, not their
// timing. Where a fault needs an operator, the run calls dedup repair, skip, topics
// adopt or topics retire.
//
// # Records
//
// Package invariants checks all outputs at the end. A recreated topic or an unclean
// election reuses offsets, so a partition carries a generation, as in
// raw-ingest.as2~1. Records destroyed before any filter decided them are counted
// separately. A decided record must have an output or lie in a range of dedup_gap.
//
// For each kind of fault the report gives the time until all partitions progressed,
// the time until the raw topics were readable, and the time without any output.
//
// # Leaks
//
// No filter may exceed 300 MB or 150 open files. For a filter that lives at least
// five minutes, median memory, files and goroutines in the last quarter of its life
// must be near those of the second quarter; flat.go has the bounds. One filter is
// therefore never killed: from the start, or from half time if a selected fault
// restarts all filters. Shorter runs apply a coarse bound to lives of 80 seconds.
package main
