package inbox

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/inbox/marks"
)

const (
	pollRecords    = 200
	maxRecordBytes = 64 << 20 // leaves the limit to the dead-letter topic
)

// Message is a record and its dedup-id. Handlers must not change it.
type Message struct {
	ID string
	*kgo.Record
	Facts Facts
}

// RunnerConfig configures a [Runner]. The first four fields are required.
type RunnerConfig struct {
	// Consumer names the marks and the consumer group. A new name handles everything again.
	Consumer string
	Topics   []string
	// DeadLetterTopic must exist, and accept records 1 KiB larger than Topics do.
	DeadLetterTopic string
	// Kafka sets brokers, TLS and SASL. The runner sets the group, its callbacks, commits
	// and the isolation level.
	Kafka []kgo.Opt

	// Workers is how many record keys are handled at once. The default is 4.
	Workers int
	// MaxAttempts is the number of failures that make a dead letter while other records
	// succeed. The default is 5.
	MaxAttempts int
	// Patience is how long the runner retries while no record succeeds. After it, each record
	// of that run of failures gets MaxAttempts. A handler that returns [ErrUnavailable] is
	// retried without limit. The default is 300 times MinBackoff, which is a minute.
	Patience time.Duration
	// The wait after a failure doubles from MinBackoff (200 ms) to MaxBackoff (10 s).
	MinBackoff, MaxBackoff time.Duration
	// Timeout cancels the context of an attempt. The default is 30 s.
	Timeout time.Duration
	// Logger defaults to [slog.Default].
	Logger *slog.Logger
	// Registerer receives the metrics.
	Registerer prometheus.Registerer
}

// Runner handles the committed records of Kafka topics, in order per record key.
type Runner struct {
	config  RunnerConfig
	handle  func(context.Context, *Message) (bool, error)
	metrics *metrics
	// topicIDs is the set of all topic IDs that Run has seen.
	topicIDs sync.Map
}

// NewRunner returns a runner that calls fn through [Inbox.Handle].
func (in *Inbox) NewRunner(c RunnerConfig, fn func(ctx context.Context, tx pgx.Tx, m *Message) error) (*Runner, error) {
	return newRunner(c, func(ctx context.Context, m *Message) (bool, error) {
		return in.Handle(ctx, c.Consumer, m.ID, func(ctx context.Context, tx pgx.Tx) error { return fromHandler(fn(ctx, tx, m)) })
	})
}

// NewSQLRunner returns a runner that calls fn through [HandleSQL], in one transaction per
// record. begin is the method value db.BeginTx, or sqlx's db.BeginTxx.
func NewSQLRunner[Tx interface {
	SQLTx
	driver.Tx
}](begin func(context.Context, *sql.TxOptions) (Tx, error), c RunnerConfig, fn func(ctx context.Context, tx Tx, m *Message) error) (*Runner, error) {
	return newRunner(c, func(ctx context.Context, m *Message) (bool, error) {
		return marks.CommitSQL(ctx, begin, c.Consumer, m.ID, func(ctx context.Context, tx Tx) error { return fromHandler(fn(ctx, tx, m)) })
	})
}

// NewMarksRunner returns a runner for a receiver without a database.
func NewMarksRunner(store Marks, c RunnerConfig, fn func(ctx context.Context, m *Message) error) (*Runner, error) {
	return newRunner(c, func(ctx context.Context, m *Message) (bool, error) {
		return store.Handle(ctx, c.Consumer, m.ID, origin(m.Record), func(ctx context.Context) error { return fromHandler(fn(ctx, m)) })
	})
}

func newRunner(c RunnerConfig, handle func(context.Context, *Message) (bool, error)) (*Runner, error) {
	switch err := marks.CheckNames(c.Consumer, "any ID"); {
	case err != nil:
		return nil, err
	case len(c.Topics) == 0 || c.DeadLetterTopic == "" || len(c.Kafka) == 0:
		return nil, fmt.Errorf("%w: a runner needs Topics, DeadLetterTopic and Kafka", ErrInvalid)
	case slices.Contains(c.Topics, c.DeadLetterTopic):
		return nil, fmt.Errorf("%w: DeadLetterTopic must not be one of Topics", ErrInvalid)
	case min(c.Workers, c.MaxAttempts) < 0 || min(c.MinBackoff, c.MaxBackoff, c.Timeout, c.Patience) < 0:
		return nil, fmt.Errorf("%w: workers, attempts and durations must not be negative", ErrInvalid)
	}
	c.Workers = cmp.Or(c.Workers, 4)
	c.MaxAttempts = cmp.Or(c.MaxAttempts, 5)
	c.MinBackoff = cmp.Or(c.MinBackoff, 200*time.Millisecond)
	c.MaxBackoff = cmp.Or(c.MaxBackoff, 10*time.Second)
	c.Patience = cmp.Or(c.Patience, 300*c.MinBackoff)
	c.Timeout = cmp.Or(c.Timeout, 30*time.Second)
	c.Logger = cmp.Or(c.Logger, slog.Default()).With("consumer", c.Consumer)
	m, err := newMetrics(c.Registerer, c.Consumer)
	if err != nil {
		return nil, fmt.Errorf("inbox: registering metrics: %w", err)
	}
	return &Runner{config: c, handle: handle, metrics: m}, nil
}

// Run consumes until ctx ends, gives running handlers ten seconds, commits what is finished
// and returns nil. It waits out a database outage and follows a recreated topic. It fails
// if a topic is missing at the start, the table is missing or Kafka refuses a dead letter.
func (r *Runner) Run(ctx context.Context) error {
	admin, err := r.newIdleClient()
	if err != nil {
		return err
	}
	defer admin.Close()
	w := r.newWorkers(r.config.Patience)
	defer w.close()
	ids, err := r.checkTopics(ctx, admin)
	for err == nil && ctx.Err() == nil {
		ids, err = w.consume(ctx, admin, ids)
	}
	select {
	case <-ctx.Done():
		return nil
	default:
		return err
	}
}

// newIdleClient returns a client that consumes nothing. It names the group only because
// the caller's options may need one.
func (r *Runner) newIdleClient() (*kgo.Client, error) {
	return r.newClient(kgo.ConsumerGroup(r.config.Consumer), kgo.ConsumeTopics(), kgo.DisableAutoCommit())
}

func (r *Runner) newClient(own ...kgo.Opt) (*kgo.Client, error) {
	defaults := []kgo.Opt{kgo.ProducerBatchMaxBytes(maxRecordBytes)}
	cl, err := kgo.NewClient(slices.Concat(defaults, r.config.Kafka, own, []kgo.Opt{kgo.FetchIsolationLevel(kgo.ReadCommitted())})...)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return cl, nil
}
