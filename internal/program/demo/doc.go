// Package demo shows the filter's outcomes, and that it loses and doubles nothing
// when it is killed, when its group offsets are reset, or when Redis is down.
//
// The filter is the real program in a child process, and PostgreSQL is real. Kafka
// and Redis are in-process fakes. Results are counted from the records sent and the
// committed outputs, not taken from the filter.
package demo
