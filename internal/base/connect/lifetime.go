package connect

import (
	"fmt"
	"net"
	"sync"
	"time"
)

// AgedError means that a request was not sent because its connection expired. It is
// safe to retry and matches net.ErrClosed.
type AgedError struct{ Age time.Duration }

func (e *AgedError) Error() string {
	return fmt.Sprintf("the connection reached its lifetime limit after %s", e.Age.Round(time.Millisecond))
}

func (e *AgedError) Unwrap() error { return net.ErrClosed }

// PlainToTLSError means that a plaintext request was answered with a TLS alert.
type PlainToTLSError struct{}

func (e *PlainToTLSError) Error() string { return "the answer is a TLS alert" }

// Aging limits the lifetime of a Kafka connection, so that rotated secrets are used
// before a broker restart forces it. An expired connection fails the next write before
// sending a byte, and franz-go resends on a new one. It does so only while no response
// is pending, since closing could leave a commit's outcome unknown. At twice the limit
// it fails regardless.
type Aging struct {
	net.Conn
	born  time.Time
	limit time.Duration
	now   func() time.Time

	mu       sync.Mutex
	awaited  int // requests in flight
	left     int // unread bytes of the current response
	size     [4]byte
	sized    int
	answered bool
}

// NewAging wraps conn so that it expires after limit.
func NewAging(conn net.Conn, limit time.Duration, now func() time.Time) *Aging {
	return &Aging{Conn: conn, born: now(), limit: limit, now: now}
}

// Write sends one request, as franz-go does with each call.
func (a *Aging) Write(b []byte) (int, error) {
	a.mu.Lock()
	if err := a.tooOld(); err != nil {
		a.mu.Unlock()
		return 0, err
	}
	a.awaited++
	a.mu.Unlock()
	return a.Conn.Write(b)
}

// tooOld is called with the mutex held.
func (a *Aging) tooOld() error {
	age := a.now().Sub(a.born)
	if age > 2*a.limit || age > a.limit && a.awaited == 0 {
		return &AgedError{age}
	}
	return nil
}

// Read counts complete responses by their four-byte length prefix.
func (a *Aging) Read(b []byte) (int, error) {
	n, err := a.Conn.Read(b)
	a.mu.Lock()
	defer a.mu.Unlock()
	if alert := a.count(b[:n]); alert {
		return 0, &PlainToTLSError{}
	}
	return n, err
}

func (a *Aging) count(b []byte) (alert bool) {
	for len(b) > 0 {
		if a.left > 0 {
			n := min(a.left, len(b))
			a.left, b = a.left-n, b[n:]
			if a.left == 0 {
				a.awaited--
			}
			continue
		}
		a.size[a.sized] = b[0]
		a.sized, b = a.sized+1, b[1:]
		if a.sized < len(a.size) {
			continue
		}
		// Content type alert (21), version 3.x (RFC 8446, 5.1). Read as a length, this exceeds
		// any first response of a broker.
		if !a.answered && a.size[0] == 21 && a.size[1] == 3 {
			return true
		}
		a.answered, a.sized = true, 0
		a.left = int(a.size[0])<<24 | int(a.size[1])<<16 | int(a.size[2])<<8 | int(a.size[3])
		if a.left == 0 {
			a.awaited--
		}
	}
	return false
}
