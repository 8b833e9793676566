// Package store keeps immutable objects in a directory or an S3 bucket.
package store

import (
	"context"
	"errors"
	"time"
)

// Errors that callers act on.
var (
	ErrExists  = errors.New("the object already exists")
	ErrMissing = errors.New("the object is missing")
	ErrFrozen  = errors.New("the object is in Glacier")
)

// State says whether an object can be read.
type State int

// Values of State.
const (
	Readable State = iota
	Frozen
	Thawing
)

// PutOptions apply only to S3.
type PutOptions struct {
	Data        bool      // use the configured storage class instead of the bucket's default
	RetainUntil time.Time // for Object Lock, if configured
}

// Hold is what prevents the deletion of an object.
type Hold struct {
	Until time.Time // end of the retention; zero if there is none
	Legal bool
}

// Version is one stored version of an object.
type Version struct {
	Name, ID string
	Marker   bool // a delete marker, which holds no data
}

// Store is safe for concurrent use. Names are slash-separated, and folders end in a slash.
type Store interface {
	// Put stores data durably and atomically, or returns ErrExists.
	Put(ctx context.Context, name string, data []byte, o PutOptions) error
	// Get reads exactly length bytes from offset, or the whole object if length is 0.
	Get(ctx context.Context, name string, offset, length int64) ([]byte, error)
	State(ctx context.Context, name string) (State, error)
	Thaw(ctx context.Context, name string, days int) error
	// List returns the sorted names of all objects below a folder.
	List(ctx context.Context, folder string) ([]string, error)
	// Versions is List, including overwritten and deleted versions.
	Versions(ctx context.Context, folder string) ([]Version, error)
	Hold(ctx context.Context, v Version) (Hold, error)
	// Delete removes a version for good. It never bypasses Object Lock.
	Delete(ctx context.Context, v Version) error
	String() string
}
