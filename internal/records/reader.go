package records

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/acl"
)

// Config is what a Reader is made of. What has a default may be left at zero.
type Config struct {
	Client    []kgo.Opt // brokers, security
	Router    *topics.Router
	Principal acl.Principal // who is to be granted what is missing
	// Most bounds the batch that a record comes in, in bytes, packed and unpacked:
	// Kafka hands out whole ones. 64 MiB.
	Most int
	// Within bounds a look. 5 s.
	Within time.Duration
	// Explain gives an error of the client its sentence; nil: it has none.
	Explain func(error) error
}

// Record is a committed record, in memory of its own.
type Record struct {
	*kgo.Record                // with its leader epoch
	TopicID     ledger.TopicID // of the topic that has the name now
	Kind        topics.Kind
}

// Origin is that of a raw record.
func (r *Record) Origin() ledger.Origin {
	return ledger.Origin{Gate: ledger.GateKafka, Topic: r.TopicID, Partition: r.Partition, Epoch: r.LeaderEpoch, Offset: r.Offset}
}

// atOnce is how many looks may hold a batch in memory: people ask, one after the other.
const atOnce = 2

// Reader reads records. It connects with the first one. It is safe for concurrent use.
type Reader struct {
	cfg   Config
	turns chan struct{}

	mu     sync.Mutex
	client *kgo.Client // nil: nobody has asked yet
	closed bool
}

// New makes a Reader. It talks to nobody yet.
func New(cfg Config) *Reader {
	if cfg.Most <= 0 {
		cfg.Most = 64 << 20
	}
	if cfg.Within <= 0 {
		cfg.Within = 5 * time.Second
	}
	return &Reader{cfg: cfg, turns: make(chan struct{}, atOnce)}
}

// Close ends the connections.
func (r *Reader) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	if r.client != nil {
		r.client.Close()
	}
}

// Read reads the committed record at a place: a topic's name, or the text of its id.
// The error is an AbsentError, a DeniedError, or wraps ErrUnavailable.
func (r *Reader) Read(ctx context.Context, p topics.Place) (*Record, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, r.cfg.Within, fmt.Errorf("no answer within %s", r.cfg.Within))
	defer cancel()
	select {
	case r.turns <- struct{}{}:
		defer func() { <-r.turns }()
	case <-ctx.Done():
		return nil, fmt.Errorf("waiting for other looks to end: %w: %w", ErrUnavailable, context.Cause(ctx))
	}
	client, err := r.open()
	if err != nil {
		return nil, err
	}
	found, err := r.look(ctx, client, p)
	if err == nil {
		return found, nil
	}
	if _, is := errors.AsType[*AbsentError](err); is {
		return nil, err
	}
	if _, is := errors.AsType[*DeniedError](err); is {
		return nil, err
	}
	if r.cfg.Explain != nil {
		err = r.cfg.Explain(err)
	}
	if ctx.Err() != nil {
		err = errors.Join(context.Cause(ctx), err)
	}
	return nil, fmt.Errorf("reading %s: %w: %w", p, ErrUnavailable, err)
}

func (r *Reader) open() (*kgo.Client, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, fmt.Errorf("%w: the process is stopping", ErrUnavailable)
	}
	if r.client != nil {
		return r.client, nil
	}
	client, err := kgo.NewClient(append(append([]kgo.Opt{}, r.cfg.Client...),
		kgo.ClientID("dedup-ledger-places"), kgo.RequestRetries(triesOfClient), kgo.RetryTimeout(r.cfg.Within),
		kgo.FetchMaxBytes(r.most()), kgo.BrokerMaxReadBytes(r.most()), kgo.MaxDecompressBatchBytes(r.cfg.Most))...)
	if err != nil {
		return nil, fmt.Errorf("making the Kafka client: %w: %w", ErrUnavailable, err)
	}
	r.client = client
	return client, nil
}

const triesOfClient = 3

func (r *Reader) most() int32 { return int32(min(r.cfg.Most, math.MaxInt32)) } //nolint:gosec // bounded here

// denied names the right that is missing.
func (r *Reader) denied(topic string) error {
	return &DeniedError{acl.MissingError{Principal: r.cfg.Principal, Rights: acl.Serve([]acl.Name{acl.Named(topic)})}}
}

// own copies a record out of its batch, which may be a thousand times its size.
func own(rec *kgo.Record) *kgo.Record {
	kept := *rec
	kept.Context = nil
	kept.Key, kept.Value = clone(rec.Key), clone(rec.Value)
	kept.Headers = make([]kgo.RecordHeader, len(rec.Headers))
	for i, h := range rec.Headers {
		kept.Headers[i] = kgo.RecordHeader{Key: strings.Clone(h.Key), Value: clone(h.Value)}
	}
	return &kept
}

// clone keeps null apart from empty.
func clone(b []byte) []byte {
	if b == nil {
		return nil
	}
	return append([]byte{}, b...)
}
