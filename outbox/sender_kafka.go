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
)

// KafkaSender produces each message as one record. With the envelopes [None] and [HTTP]
// it adds the header dedup-key, as "partner/key".
type KafkaSender struct {
	// Client must keep franz-go's defaults of idempotent writes and acks=all.
	Client *kgo.Client
	Topic  string
	// Scope is the record key, "tenant:flow" on a raw topic, unless the agreement has one.
	// The default is the partner.
	Scope string
}

// Send waits for the broker's acknowledgement. It keeps batches under Kafka's default
// limit, whatever the client allows, and follows a topic that was recreated.
func (s *KafkaSender) Send(ctx context.Context, d *Delivery) error {
	err := producerOf(s.Client, s.Topic).produce(ctx, func() *kgo.Record { return s.record(d) })
	if err == nil {
		return nil
	}
	failure := &SendError{Code: "send.failed", Err: err}
	if e, ok := errors.AsType[*kerr.Error](err); ok {
		failure.Code = "kafka." + strings.ToLower(e.Message)
	}
	// Never permanent: a broker rejects a whole batch for one record.
	failure.Pause = !tooLarge(err) && !errors.Is(err, kerr.InvalidRecord)
	return failure
}

func (s *KafkaSender) record(d *Delivery) *kgo.Record {
	r := &kgo.Record{Topic: s.Topic, Key: []byte(cmp.Or(d.Destination.Scope, s.Scope, d.Partner)), Value: d.Payload}
	for _, name := range slices.Sorted(maps.Keys(d.Headers)) {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: []byte(d.Headers[name])})
	}
	if d.Envelope == None || d.Envelope == HTTP {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: "dedup-key", Value: []byte(d.Partner + "/" + d.Key)})
	}
	return r
}
