package ledger

import (
	"errors"
	"fmt"
)

var (
	// ErrClaimLost refuses a chunk, flush or lesson whose claim is not the
	// row's, or whose row has a lower D or seq than the session knows: another
	// session took the partition, or Postgres lost commits. The rule of
	// ARCHITECTURE §4 is applied again; nothing was written.
	ErrFenced = errors.New("ledger: fenced: another session took the partition, or PostgreSQL lost commits")
	// ErrUnavailable is any failure to get an answer: no connection, a broken
	// one, a timeout. Whether the ledger took the chunk is unknown.
	ErrUnavailable = errors.New("ledger: unavailable")
	// ErrRejected is a data error (SQLSTATE class 22, 23502, 23514): the chunk
	// holds a record the tables cannot take. Halving finds it.
	ErrRejected = errors.New("ledger: the data was rejected")
	// ErrDenied says that a right on the tables was taken away while we run, and
	// names it. Nothing was written. It may be given back: it is waited for.
	ErrDenied = errors.New("ledger: a PostgreSQL privilege is missing")
	// ErrBehind refuses calls while Postgres may lack what Kafka has committed.
	// Nothing was looked up or written.
	ErrBehind = errors.New("ledger: PostgreSQL may be missing records that Kafka has committed")
	// ErrOver says that the windows of all facts had ended before they could be
	// told, so that Redis was not asked.
	ErrOver = errors.New("ledger: all cache entries have expired")
	// ErrRulesChanged says that other rules were made active since it was looked.
	// Nothing was written.
	ErrRulesChanged = errors.New("ledger: the active key rules have changed")
	// ErrNotFound says that what was asked about is not in the ledger.
	ErrNotFound = errors.New("ledger: not found")
	// ErrNotYours says that a row is of another client or attempt.
	ErrNotYours = errors.New("ledger: another client or attempt registered it")
	// ErrSchema says that the schema or a function is missing or of another
	// version, or that a right is missing at the start: time alone does not mend
	// it.
	ErrSchema = errors.New("ledger: PostgreSQL is not set up for this program")
)

// OtherGroupError refuses a session of another consumer group.
type OtherGroupError struct {
	Partition Partition
	Owner     string
}

func (e *OtherGroupError) Error() string {
	return fmt.Sprintf("partition %s is filtered by group %q", e.Partition, e.Owner)
}
