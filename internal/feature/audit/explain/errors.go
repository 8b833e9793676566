package explain

import "errors"

var (
	// ErrHidden means that the record is missing or belongs to another tenant. A caller
	// limited to some tenants must not learn which.
	ErrHidden = errors.New("explain: no visible record")
	// ErrNoKafka is the cause of a ReadError when no brokers are configured.
	ErrNoKafka = errors.New("explain: kafka.brokers is not set")
)

// NotFoundError says why a record was not found. The caller may see its text.
type NotFoundError string

func (e NotFoundError) Error() string { return string(e) }

// ExpiredError says why a payload is no longer available. The caller may see its text.
type ExpiredError string

func (e ExpiredError) Error() string { return string(e) }

// ReadError wraps a failure to read a record from Kafka.
type ReadError struct{ Err error }

func (e *ReadError) Error() string { return e.Err.Error() }

func (e *ReadError) Unwrap() error { return e.Err }
