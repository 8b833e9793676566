package records

import (
	"errors"
	"fmt"

	"dedupledger/internal/core/acl"
	"dedupledger/topics"
)

// Why is the reason that an address has no record.
type Why uint8

// The reasons.
const (
	NotOurs     Why = iota + 1 // neither a raw nor an output topic
	NoTopic                    // unknown topic
	NoPartition                // unknown partition
	NotYet                     // past the end of the log
	Open                       // at or past the last stable offset
	Gone                       // deleted by retention
	Marker                     // a transaction marker
	Aborted                    // in an aborted transaction
	Hole                       // no record has this offset
)

// AbsentError means that an address has no committed record.
type AbsentError struct {
	Place topics.RecordAddress
	Why   Why
	// Start and End bound the committed records, if known.
	Start, End int64
}

func (e *AbsentError) Error() string { return e.Place.String() + ": " + e.Words() }

// Words describes the reason without the address.
func (e *AbsentError) Words() string {
	switch e.Why {
	case NotOurs:
		return "this topic is neither raw nor an output of the filter; dedup search --file finds the parts of a file in an intake topic"
	case NoTopic:
		return "Kafka has no such topic"
	case NoPartition:
		return "the topic has no such partition"
	case NotYet:
		return fmt.Sprintf("there is no record yet: the partition ends at offset %d", e.End)
	case Open:
		return fmt.Sprintf("it is not committed yet: a transaction is open, and committed records end at offset %d", e.End)
	case Gone:
		return fmt.Sprintf("the record has expired: the partition begins at offset %d", e.Start)
	case Marker:
		return "this offset holds a transaction marker, not a record"
	case Aborted:
		return "the record's transaction was aborted; a retry would be at a later offset"
	case Hole:
	}
	return "no record has this offset"
}

// DeniedError says that the Kafka user may not read a topic.
type DeniedError struct{ acl.MissingError }

// ErrUnavailable means that a Kafka request failed or timed out.
var ErrUnavailable = errors.New("records: Kafka is unavailable")
