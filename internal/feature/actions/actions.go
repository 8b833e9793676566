// Package actions releases duplicates, redrives dead letters and replays raw topics.
//
// Whatever an action sends is committed in one Kafka transaction with a receipt on the
// operator topic. A sender first fences its predecessor, then copies all receipts to
// PostgreSQL, and only then decides what is left to send. So neither a crash, a second
// operator nor a PostgreSQL restore can send a record twice.
package actions

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/core/fetchbudget"
	"dedupledger/internal/core/installation"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/feature/intake"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Store is PostgreSQL. cold.ActionStore documents the methods.
type Store interface {
	ledger.Recorder
	records.SavedIndex
	Server(ctx context.Context) (string, error)
	Erasures(ctx context.Context) (state.Erasures, error)
	PartitionStates(ctx context.Context) ([]ledger.PartitionState, error)
	Snapshot(ctx context.Context, q state.Query) (*state.Snapshot, error)
	Apply(ctx context.Context, r *state.Receipts) (bool, error)
	Lease(ctx context.Context, name string, holder uuid.UUID, ttl time.Duration) (bool, error)
	Enqueue(ctx context.Context, rs []state.Resend) error
	FailResend(ctx context.Context, id uuid.UUID, code, why string) error
	CloseReviews(ctx context.Context) error
	RawTopics(ctx context.Context, at state.Address) ([]state.RawTopic, error)
	RejectedRecords(ctx context.Context, topic uuid.UUID, from, to int64) ([]state.RejectedRecord, error)
	LastRejections(ctx context.Context, raws []state.Address) ([]*state.LastRejection, error)
	HeldByAPI(ctx context.Context, k ledger.Key) (bool, error)
	Held(ctx context.Context, r *state.Resend, step string) (state.Held, error)
	HeldPage(ctx context.Context, page []*state.Resend, step string) ([]state.Held, error)
	ReleaseWindow(ctx context.Context, topic uuid.UUID, r *state.Resend) (first, expires time.Time, err error)
	DeadLetters(ctx context.Context, q *ledger.RecordEventsQuery) (places []string, next string, err error)
	StartReplay(ctx context.Context, r *state.Replay, rate int, background bool) error
	StopReplay(ctx context.Context, id, outcome, why, actor, reason string) error
	Purged(ctx context.Context) ([]ledger.Purged, error)
	LastRegistered(ctx context.Context, p ledger.Partition, before int64) (time.Time, error)
	LeftOut(ctx context.Context, q *state.LeftOutQuery, add func(state.LeftOut)) error
	LastVersions(ctx context.Context, of []state.Delivered) ([]*state.Version, error)
	Verdicts(ctx context.Context, regs []ledger.Registration, since time.Time) ([]state.Verdict, error)
}

// Decoder builds the registration of a raw record.
type Decoder = func(*kgo.Record, ledger.Origin) ledger.Registration

// Rules key a record as the filter does.
type Rules struct {
	Decoder func(rawTopic string) Decoder
	// DecoderAt is for the copies of a row. It may be nil.
	DecoderAt func(rawTopic string, firstSeen time.Time) Decoder
	// Choose may be nil.
	Choose func(ctx context.Context, previous ledger.PayloadFinder, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error)
}

// Config holds a Service's dependencies.
type Config struct {
	Store     Store
	Kafka     []kgo.Opt // brokers and security
	Principal acl.Principal
	Group     string // the filter's; it prefixes the transactional IDs
	Signature installation.Signature
	Router    *topics.Router
	MaxRecord int64
	Create    topics.Create // for the topic that a replay names
	Planner   *intake.Planner
	Budget    *fetchbudget.Budget
	// Transaction is the transaction timeout. A killed sender delays consumers at most this long.
	Transaction time.Duration
	Rules
	// PageRules returns Rules that ask the ledger once for each flow's destination; see forPage.
	PageRules   func() Rules
	LedgerScope func(s topics.Scope, key string, firstSeen time.Time) string
	Log         *slog.Logger

	// OwnIDTest lets a replay select by an ID that is only a part of a key. It may be nil.
	OwnIDTest func(router *topics.Router, topic, typed string) func(key string) bool
}

// Service plans and executes actions. It is safe for concurrent use.
type Service struct {
	cfg     Config
	adm     *kadm.Client
	records *records.Reader
	queued  chan struct{} // wakes this process's worker
	scans   chan struct{} // limits the topic scans of API requests

	restoredOn *atomic.Pointer[string] // the PostgreSQL server for which Restore has succeeded
}

// kafkaTimeout limits one exchange with Kafka.
const kafkaTimeout = 30 * time.Second

// New returns a Service that connects on first use.
func New(cfg Config) (*Service, error) {
	s := &Service{cfg: cfg, queued: make(chan struct{}, 1), scans: make(chan struct{}, 2), restoredOn: new(atomic.Pointer[string])}
	cl, err := s.connect()
	if err != nil {
		return nil, err
	}
	s.adm = kadm.NewClient(cl)
	s.records = records.New(records.Config{
		Client: cfg.Kafka, Router: cfg.Router, Principal: cfg.Principal, Timeout: kafkaTimeout, MaxBatchBytes: int(s.maxFetch()),
		Saved: cfg.Store,
	})
	return s, nil
}

// forPage returns the Service for one request, transaction or page of items. It must not serve a second,
// because `dedup topics separate` or a restore can change a flow's destination.
func (s *Service) forPage() *Service {
	page := *s
	page.cfg.Rules = s.cfg.PageRules()
	return &page
}

// Close closes the Kafka connections.
func (s *Service) Close() {
	s.adm.Close()
	s.records.Close()
}

func (s *Service) connect(opts ...kgo.Opt) (*kgo.Client, error) {
	cl, err := kgo.NewClient(s.clientOptions(opts...)...)
	if err != nil {
		return nil, fmt.Errorf("creating the Kafka client: %w", err)
	}
	return cl, nil
}

func (s *Service) clientOptions(more ...kgo.Opt) []kgo.Opt {
	return slices.Concat([]kgo.Opt{kgo.ClientID("dedup-ledger-actions")}, s.cfg.Kafka, more)
}

// maxFetch is room for the largest record and the rest of its batch.
func (s *Service) maxFetch() int32 { return int32(min(max(2*s.cfg.MaxRecord, 64<<20), 1<<30)) }

// Operator is who asks for an action, and why.
type Operator struct {
	Actor, Reason string
	DryRun        bool
}

// RefusedError is a failure that an immediate retry will not fix.
type RefusedError struct {
	Code   string // a problem code of package client
	Detail string
}

func (e *RefusedError) Error() string { return e.Detail }

func refuse(code, format string, args ...any) error {
	return &RefusedError{Code: code, Detail: fmt.Sprintf(format, args...)}
}

func isRefused(err error) bool { return errors.As(err, new(*RefusedError)) }

func hasCode(err error, code string) bool {
	refused, is := errors.AsType[*RefusedError](err)
	return is && refused.Code == code
}

func (s *Service) lacks(rights acl.List) error {
	return refuse(client.CodeActionUnavailable, "%v", &acl.MissingError{Principal: s.cfg.Principal, Rights: rights})
}

// layout fetches a topic that must exist and allow the operations.
func (s *Service) layout(ctx context.Context, topic string, needs ...acl.Operation) (*topics.Layout, error) {
	l, err := topics.FetchLayout(ctx, s.adm, topic)
	if err != nil {
		return nil, err
	}
	var rights acl.List
	for _, o := range needs {
		rights = append(rights, acl.Entry{Resource: acl.Topic, Name: acl.Named(topic), Operation: o})
	}
	switch missing := l.Lacks(rights); {
	case len(missing) > 0:
		return nil, s.lacks(missing)
	case l.Count(topic) > 0:
		return l, nil
	case topic == s.cfg.Router.Operator():
		return nil, refuse(client.CodeActionUnavailable, "the operator topic %s does not exist; create it with: dedup topics ensure", topic)
	}
	return nil, refuse(client.CodeNotFound, "topic %s does not exist", topic)
}

// pause waits for d, or returns ctx's error.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}
