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
	ErrNoLock  = errors.New("the store has no Object Lock")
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

// Object Lock modes.
const (
	Governance = "GOVERNANCE"
	Compliance = "COMPLIANCE"
)

// Hold is what prevents the deletion of an object, and what will cause it.
type Hold struct {
	Until   time.Time // end of the retention; zero if there is none
	Mode    string    // of the retention
	Legal   bool
	Expires time.Time // when a lifecycle rule deletes the object; zero for never
}

// Locked reports whether Object Lock prevents the deletion.
func (h Hold) Locked() bool { return h.Legal || !h.Until.IsZero() }

// Covers reports whether the object is retained that long, in that mode or a stricter one.
// An empty mode requires nothing.
func (h Hold) Covers(mode string, until time.Time) bool {
	return mode == "" || !lockable(until) || !h.Until.Before(until.Truncate(time.Second)) && (h.Mode == mode || h.Mode == Compliance)
}

// lockable leaves time for the request: S3 refuses a retention that has ended.
func lockable(until time.Time) bool { return time.Until(until) > transferTimeout }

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
	// Read returns the whole object and its hold, in one request.
	Read(ctx context.Context, name string) ([]byte, Hold, error)
	State(ctx context.Context, name string) (State, error)
	Thaw(ctx context.Context, name string, days int) error
	// Walk visits the objects whose names start with prefix.
	Walk(ctx context.Context, prefix string, visit func(name string, size int64)) error
	// Versions lists the objects below a folder, including overwritten and deleted versions.
	Versions(ctx context.Context, folder string) ([]Version, error)
	Hold(ctx context.Context, v Version) (Hold, error)
	// LockMode is the configured Object Lock mode, or empty.
	LockMode() string
	// Retain sets an object's retention. It cannot shorten one.
	Retain(ctx context.Context, name, mode string, until time.Time) error
	// SetLegalHold returns ErrNoLock if the store cannot hold objects.
	SetLegalHold(ctx context.Context, v Version, on bool) error
	// Delete removes a version for good. It never bypasses Object Lock.
	Delete(ctx context.Context, v Version) error
	String() string
}

// List returns the names of all objects below a folder.
func List(ctx context.Context, s Store, folder string) (names []string, err error) {
	err = s.Walk(ctx, folder, func(name string, _ int64) { names = append(names, name) })
	return names, err
}

// unversioned lists each object below a folder as its only version.
func unversioned(ctx context.Context, s Store, folder string) (all []Version, err error) {
	err = s.Walk(ctx, folder, func(name string, _ int64) { all = append(all, Version{Name: name}) })
	return all, err
}
