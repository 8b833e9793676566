// Package doctor checks the services that the filter depends on and reports each
// problem with its fix. It writes only a Kafka transaction, which it aborts, and a
// short-lived Redis key. Ask functions read state into plain values; Judge functions
// evaluate them without I/O.
package doctor
