// Package monitor holds the background jobs that watch Kafka, Redis and PostgreSQL,
// and the process-wide metrics. The jobs only report; none changes a verdict.
package monitor
