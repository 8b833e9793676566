package outbox

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// KafkaSender produces each message as one record. It adds the header dedup-id for the
// inbox, unless the message has one. With the envelopes [None] and [HTTP] it also adds
// dedup-key, as "partner/key".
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
	if _, ok := d.Headers["dedup-id"]; !ok {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: "dedup-id", Value: []byte(recordID(d))})
	}
	return r
}

// recordID is the same in every attempt, and must stay so across upgrades. The row's ID tells
// apart the uses of one key, and the payload tells apart outboxes that share a topic.
func recordID(d *Delivery) string {
	return uuid.NewSHA1(uuid.NameSpaceOID, fmt.Appendf(nil, "%d/%s/%s/%x", d.ID, d.Partner, d.Key, sha256.Sum256(d.Payload))).String()
}
