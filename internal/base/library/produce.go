package library

import (
	"context"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Produce waits for the broker's acknowledgement or the end of ctx. ProduceSync would
// ignore ctx once the record is in flight.
func Produce(ctx context.Context, cl *kgo.Client, r *kgo.Record) error {
	done := make(chan error, 1)
	cl.Produce(ctx, r, func(_ *kgo.Record, err error) { done <- err })
	select {
	case <-ctx.Done():
		return ctx.Err()
	case err := <-done:
		return err
	}
}
