package outbox

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/semaphore"

	"dedupledger/internal/base/library"
)

const (
	// maxInFlight keeps batches under the default max.message.bytes. A larger record goes alone.
	maxInFlight = 900_000
	// recordOverhead covers the framing of a record or of one header.
	recordOverhead = 32
)

// producer writes to one topic through one client.
type producer struct {
	client   *kgo.Client
	topic    string
	inFlight *semaphore.Weighted
	topicID  atomic.Pointer[[16]byte] // the one that the client uses, once known
}

// producers has one entry per topic of each open client. All senders on a client must share it,
// because they share its batches and sequence numbers.
var producers sync.Map

func producerOf(client *kgo.Client, topic string) *producer {
	key := [2]any{client, topic}
	p, found := producers.LoadOrStore(key, &producer{client: client, topic: topic, inFlight: semaphore.NewWeighted(maxInFlight)})
	if !found {
		context.AfterFunc(client.Context(), func() { producers.Delete(key) })
	}
	return p.(*producer)
}

// produce writes a record. If its batch was too large or its topic was recreated, it tries once more, alone.
func (p *producer) produce(ctx context.Context, record func() *kgo.Record) error {
	if p.topicID.Load() == nil {
		p.topicID.CompareAndSwap(nil, p.currentID(ctx))
	}
	r := record()
	size := len(r.Key) + len(r.Value) + recordOverhead
	for _, h := range r.Headers {
		size += len(h.Key) + len(h.Value) + recordOverhead
	}
	err := p.holding(ctx, min(int64(size), maxInFlight), func() error { return library.Produce(ctx, p.client, r) })
	unknown := errors.Is(err, kerr.UnknownTopicID) || errors.Is(err, kerr.UnknownTopicOrPartition)
	if !unknown && (!tooLarge(err) || size >= maxInFlight) {
		return err
	}
	return p.holding(ctx, maxInFlight, func() error {
		if unknown && !p.follow(ctx) {
			return err
		}
		return library.Produce(ctx, p.client, record())
	})
}

func (p *producer) holding(ctx context.Context, bytes int64, do func() error) error {
	if err := p.inFlight.Acquire(ctx, bytes); err != nil {
		return err
	}
	defer p.inFlight.Release(bytes)
	return do()
}

// follow reports whether the topic exists, and makes the client forget an earlier one of its
// name. It does so once per ID, because that restarts the sequence numbers:
//
//	A purges the topic and writes sequence 0
//	B purges it again and writes sequence 0
//	the broker acknowledges B's record as a duplicate and drops it
func (p *producer) follow(ctx context.Context) bool {
	id := p.currentID(ctx)
	if id == nil {
		return false
	}
	if old := p.topicID.Swap(id); old != nil && *old != *id {
		p.client.PurgeTopicsFromClient(p.topic)
	}
	return true
}

// currentID returns nil if the topic or the broker is missing.
func (p *producer) currentID(ctx context.Context) *[16]byte {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &p.topic}}
	response, err := request.RequestWith(ctx, p.client)
	if err != nil || len(response.Topics) != 1 || response.Topics[0].ErrorCode != 0 {
		return nil
	}
	return &response.Topics[0].TopicID
}

func tooLarge(err error) bool {
	return errors.Is(err, kerr.MessageTooLarge) || errors.Is(err, kerr.RecordListTooLarge)
}
