package records

import (
	"errors"
	"fmt"

	"dedupledger/topics"
	"dedupledger/topics/acl"
)

// Why says why no record is at a place.
type Why uint8

// The reasons.
const (
	NotOurs     Why = iota + 1 // the topic is none of the filter's
	NoTopic                    // it is not there
	NoPartition                // it has fewer partitions
	NotYet                     // the place lies behind the end of the log
	Open                       // the record's transaction, or one before it, is open
	Gone                       // retention has taken it
	Marker                     // the end of a transaction lies there
	Aborted                    // of a transaction that was aborted
	Hole                       // no record has this offset
)

// AbsentError says that a place has no committed record.
type AbsentError struct {
	Place topics.Place
	Why   Why
	// Start and End are where committed records lie, where Kafka told.
	Start, End int64
}

func (e *AbsentError) Error() string { return e.Place.String() + ": " + e.Words() }

// Words are for people.
func (e *AbsentError) Words() string {
	switch e.Why {
	case NotOurs:
		return "this topic is neither raw nor an output of the filter"
	case NoTopic:
		return "Kafka has no such topic"
	case NoPartition:
		return "the topic has no such partition"
	case NotYet:
		return fmt.Sprintf("there is no record yet: the partition ends at offset %d", e.End)
	case Open:
		return fmt.Sprintf("it is not committed yet: a transaction is open, and committed records end at offset %d", e.End)
	case Gone:
		return fmt.Sprintf("the record is kept no more: the partition begins at offset %d", e.Start)
	case Marker:
		return "there is no record at this offset but the end of a transaction"
	case Aborted:
		return "the record is of a transaction that was aborted, so it counts as never sent; it came again at a later offset"
	case Hole:
	}
	return "no record has this offset"
}

// DeniedError says that the Kafka user may not read a topic.
type DeniedError struct{ acl.MissingError }

// ErrUnavailable says that Kafka did not answer in time, or not as it should.
var ErrUnavailable = errors.New("places: Kafka did not answer")
