// Package keys is the layer that opens a file, compares two, or finds a record's key by its flow's
// rules. It does no I/O, so a redelivered record gets the same key. It imports the core and base.
//
// Read rules/key.go first.
package keys
