package outbox

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/library"
)

// KafkaSender produces each message as one record. With the envelopes [None] and [HTTP]
// it adds the header dedup-key, as "partner/key".
type KafkaSender struct {
	// Client must keep franz-go's defaults of idempotent writes and acks=all.
	Client *kgo.Client
	Topic  string
	// Scope is the record key, "tenant:flow" on a raw topic. The default is the partner.
	Scope string
}

// Send waits for the broker's acknowledgement.
func (s *KafkaSender) Send(ctx context.Context, d *Delivery) error {
	err := library.Produce(ctx, s.Client, s.record(d))
	if e, ok := errors.AsType[*kerr.Error](err); ok {
		// Never permanent: a broker rejects a whole batch for one record.
		return &SendError{Code: "kafka." + strings.ToLower(e.Message), Err: err}
	}
	return err
}

func (s *KafkaSender) record(d *Delivery) *kgo.Record {
	r := &kgo.Record{Topic: s.Topic, Key: []byte(cmp.Or(s.Scope, d.Partner)), Value: d.Payload}
	for _, name := range slices.Sorted(maps.Keys(d.Headers)) {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: []byte(d.Headers[name])})
	}
	if d.Envelope == None || d.Envelope == HTTP {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: "dedup-key", Value: []byte(d.Partner + "/" + d.Key)})
	}
	return r
}
