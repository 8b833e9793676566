package outbox

import (
	"context"
	"time"
)

// Delivery is one attempt at a message. Key, payload and headers are the same in each.
type Delivery struct {
	ID       int64
	Partner  string
	Key      string
	Envelope Envelope
	Payload  []byte
	Headers  map[string]string
	Attempt  int
	// Destination is the agreement's, if it has one.
	Destination Destination
	// Acked is for the sender to set if the partner answers with a positive receipt.
	Acked bool
}

// Sender is a transport. Send returns nil only once the other side has the message
// durably. It must return when ctx ends and be safe for concurrent use. Errors are
// retried unless they are a permanent [SendError].
type Sender interface {
	Send(ctx context.Context, d *Delivery) error
}

// SenderFunc makes a function a [Sender].
type SenderFunc func(ctx context.Context, d *Delivery) error

// Send calls f.
func (f SenderFunc) Send(ctx context.Context, d *Delivery) error { return f(ctx, d) }

// SendError tells the relay how to treat a failure.
type SendError struct {
	// Code is stored with the attempt: up to 64 characters of a-z 0-9 _ . and -.
	Code string
	// Permanent makes the message dead at once.
	Permanent bool
	// Rejected reports a negative receipt.
	Rejected bool
	// Pause blames the destination. The partner is paused and then probed with one message
	// at a time, which uses up no attempts.
	Pause bool
	// RetryAfter is the shortest wait before the next attempt, up to a day. With Pause, it
	// holds for all partners with the same URL.
	RetryAfter time.Duration
	// Err is logged at debug level only.
	Err error
}

func (e *SendError) Error() string {
	if e.Err == nil {
		return e.Code
	}
	return e.Code + ": " + e.Err.Error()
}

func (e *SendError) Unwrap() error { return e.Err }
