package traffic

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Sink is a raw topic that messages are produced to, as a gateway does: without
// transactions, so an offset counts records alone.
type Sink struct {
	Client *kgo.Client
	Topic  string
	Flows  []Flow

	failed sync.Once
	err    error // the first refusal; read it behind flush
}

// Send hands message n over.
func (k *Sink) Send(ctx context.Context, n int64) {
	index, _ := Placed(n)
	f := &k.Flows[index]
	k.Client.Produce(ctx, &kgo.Record{Topic: k.Topic, Partition: f.Partition, Key: []byte(f.Scope), Value: Value(f, n)},
		func(_ *kgo.Record, err error) {
			if err != nil {
				k.failed.Do(func() { k.err = err })
			}
		})
}

// Flush waits until all that was handed over is there.
func (k *Sink) Flush(ctx context.Context) error {
	if err := errors.Join(k.Client.Flush(ctx), k.err); err != nil {
		return fmt.Errorf("producing to %s: %w", k.Topic, err)
	}
	return nil
}
