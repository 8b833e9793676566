package records

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/acl"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Config configures a Reader. Zero values select the defaults.
type Config struct {
	Client    []kgo.Opt // brokers, security
	Router    *topics.Router
	Principal acl.Principal // named in missing-ACL errors
	// MaxBatchBytes limits a fetched batch, compressed or not. Default 64 MiB.
	MaxBatchBytes int
	// Timeout limits one search, and each Kafka request of a Read. Default 5 s.
	Timeout time.Duration
	// Explain optionally adds advice to a Kafka client error.
	Explain func(error) error
	// Saved, if set, lets the records of review items be read after their topics have deleted them.
	Saved SavedIndex
}

// Record is a committed record, copied out of its batch.
type Record struct {
	*kgo.Record                // with its leader epoch
	TopicID     ledger.TopicID // the topic's current ID
	Kind        topics.Kind

	formerName string // of a saved record whose topic is gone, and is therefore named by its ID
}

func (r *Record) name() string { return cmp.Or(r.formerName, r.Topic) }

// Origin returns a raw record's ledger origin.
func (r *Record) Origin() ledger.Origin {
	return ledger.Origin{Ingress: ledger.IngressKafka, Topic: r.TopicID, Partition: r.Partition, Epoch: r.LeaderEpoch, Offset: r.Offset}
}

// IsSourceOf reports whether the filter made output, whose headers are out, from r. A
// recreated topic reuses addresses. A mirror has another ID, but keeps the timestamps.
func (r *Record) IsSourceOf(output *Record, out *topics.Output) bool {
	sameTopic := out.TopicID == r.TopicID || out.TopicID == ledger.TopicID{} || r.Timestamp.Equal(output.Timestamp)
	return r.Kind == topics.KindRaw && sameTopic && sha256.Sum256(r.Value) == out.PayloadSHA256
}

// maxConcurrentReads bounds the batches held in memory for operations that have joined no Turns.
const maxConcurrentReads = 2

// Reader reads single records. It is safe for concurrent use.
type Reader struct {
	cfg   Config
	turns Turns

	mu     sync.Mutex
	client *kgo.Client // nil until the first Read
	closed bool
}

// New returns a Reader that connects on first use.
func New(cfg Config) *Reader {
	if cfg.MaxBatchBytes <= 0 {
		cfg.MaxBatchBytes = 64 << 20
	}
	if cfg.Saved != nil {
		cfg.MaxBatchBytes = max(cfg.MaxBatchBytes, 2*SavedBatchBytes)
	}
	if cfg.Timeout <= 0 {
		cfg.Timeout = 5 * time.Second
	}
	return &Reader{cfg: cfg, turns: make(Turns, maxConcurrentReads)}
}

// Close closes the connections.
func (r *Reader) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	if r.client != nil {
		r.client.Close()
	}
}

// Read returns the committed record at p, whose topic may be a name or an ID. The error
// is an AbsentError or a DeniedError, or wraps ErrUnavailable.
func (r *Reader) Read(ctx context.Context, p topics.RecordAddress) (*Record, error) {
	if rec := keptIn(ctx).find(p); rec != nil {
		return r.handOut(ctx, rec)
	}
	client, err := r.open()
	if err != nil {
		return nil, err
	}
	found, err := r.readFromLeader(ctx, client, p, r.cfg.Router.Kind)
	if absent, is := errors.AsType[*AbsentError](err); is {
		found, err = r.orSaved(ctx, client, absent)
	}
	if err == nil || errors.Is(err, ErrUnavailable) {
		return found, err
	}
	if errors.As(err, new(*AbsentError)) || errors.As(err, new(*DeniedError)) {
		return nil, err
	}
	if r.cfg.Explain != nil {
		err = r.cfg.Explain(err)
	}
	return nil, fmt.Errorf("reading %s: %w: %w", p, ErrUnavailable, err)
}

// handOut returns a kept record, after waiting for the turn if it is large.
func (r *Reader) handOut(ctx context.Context, rec *Record) (*Record, error) {
	if !needsTurn(rec) {
		return rec, nil
	}
	return r.inTurn(ctx, func() (*Record, error) { return rec, nil })
}

// timed limits one Kafka request. The wait for a turn does not count.
func timed[T any](ctx context.Context, limit time.Duration, request func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("timed out after %s", limit))
	defer cancel()
	result, err := request(ctx)
	if err != nil && ctx.Err() != nil {
		err = errors.Join(context.Cause(ctx), err)
	}
	return result, err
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
		kgo.ClientID("dedup-ledger-places"), kgo.RequestRetries(requestRetries), kgo.RetryTimeout(r.cfg.Timeout),
		kgo.FetchMaxBytes(r.maxBytes()), kgo.BrokerMaxReadBytes(r.maxBytes()), kgo.MaxDecompressBatchBytes(r.cfg.MaxBatchBytes))...)
	if err != nil {
		return nil, fmt.Errorf("creating the Kafka client: %w: %w", ErrUnavailable, err)
	}
	r.client = client
	return client, nil
}

const requestRetries = 3

func (r *Reader) maxBytes() int32 { return int32(min(r.cfg.MaxBatchBytes, math.MaxInt32)) } //nolint:gosec // bounded here

// denied names the missing ACL.
func (r *Reader) denied(topic string) error {
	return &DeniedError{acl.MissingError{Principal: r.cfg.Principal, Rights: acl.Serve([]acl.Name{acl.Named(topic)})}}
}

// detach copies a record so that its batch can be freed.
func detach(rec *kgo.Record) *kgo.Record {
	kept := *rec
	kept.Context = nil
	kept.Key, kept.Value = bytes.Clone(rec.Key), bytes.Clone(rec.Value)
	kept.Headers = make([]kgo.RecordHeader, len(rec.Headers))
	for i, h := range rec.Headers {
		kept.Headers[i] = kgo.RecordHeader{Key: strings.Clone(h.Key), Value: bytes.Clone(h.Value)}
	}
	return &kept
}
