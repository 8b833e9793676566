package processor

import (
	"context"
	"log/slog"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/acl"
	"dedupledger/internal/core/fetchbudget"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Registrar registers chunks of records in PostgreSQL.
type Registrar interface {
	// Register runs a chunk as one statement. Errors are ledger.ErrFenced,
	// ErrUnavailable, ErrDenied, ErrRejected or ErrSchema.
	Register(ctx context.Context, c *ledger.Chunk) (*ledger.Answer, error)
	// Reject closes the row of a record that an output topic rejected and counts the
	// record as INVALID.
	Reject(ctx context.Context, token ledger.FencingToken, r *ledger.Registration, reason string) error
}

// Positions reads and writes dedup_position (ARCHITECTURE §4).
type Positions interface {
	Destinations

	// Fence writes a fencing token and returns the row, if it exists.
	Fence(ctx context.Context, k ledger.PositionKey, c ledger.FencingToken) (ledger.PositionRow, bool, error)
	// OpenPosition creates the row. It returns false if one exists.
	OpenPosition(ctx context.Context, k ledger.PositionKey, c ledger.FencingToken, start ledger.Position, out ledger.Outputs) (bool, error)
	// Flush saves committed offsets and output end offsets.
	Flush(ctx context.Context, as []ledger.Advance) error
	// Recover saves a batch of rows recovered from the outputs.
	Recover(ctx context.Context, l *ledger.RecoveryBatch) (seq int64, d ledger.Position, err error)
	// RecordGap stores a gap; fresh is false if it was already stored. A gap at the
	// log start also moves the committed and decided offsets past it.
	RecordGap(ctx context.Context, a *ledger.Advance, g *ledger.Gap) (fresh bool, err error)
	// Former lists the unretired positions of deleted topics that had this name.
	Former(ctx context.Context, k ledger.PositionKey) ([]ledger.PartitionState, error)
	// Block stores why the partition is blocked; kept is false if the fencing token
	// changed.
	Block(ctx context.Context, p ledger.Partition, c ledger.FencingToken, reason, why string) (kept bool, err error)
	// Server returns an ID that changes when PostgreSQL restarts, fails over or is
	// restored.
	Server(ctx context.Context) (string, error)
	// MarkInSync marks positions as in sync with Kafka on the returned server. refused
	// lists the rows that differ from what the session last wrote.
	MarkInSync(ctx context.Context, as []ledger.Advance) (server string, refused []ledger.Partition, err error)
	// MarkStale marks a position as stale; kept is false if the fencing token changed.
	MarkStale(ctx context.Context, p ledger.Partition, c ledger.FencingToken) (kept bool, err error)
	// PositionsInSync returns the server ID, and for each position whether it is in sync there.
	PositionsInSync(ctx context.Context) (server string, inSync map[ledger.Partition]bool, err error)
	// PartitionStates lists all positions.
	PartitionStates(ctx context.Context) ([]ledger.PartitionState, error)
	// MarkRemoved stores whether the group has stopped consuming a partition, and raises its
	// committed offset to that of s, unless the fencing token has changed.
	MarkRemoved(ctx context.Context, s *ledger.PartitionState, removed bool) error
	// BlockRemoved stores why a partition that nobody consumes needs an operator.
	BlockRemoved(ctx context.Context, s *ledger.PartitionState, reason, why string) error
	// LockedScopes maps those of the scopes that are locked to their lock holders.
	LockedScopes(ctx context.Context, scopes []string) (map[string]string, error)
}

// Finder looks up records without registering them.
type Finder interface {
	ledger.PayloadFinder
	// Accepted returns the indexes of the records that are registered as NEW or as a correction.
	Accepted(ctx context.Context, regs []ledger.Registration) ([]int, error)
}

// Privileges checks the database role's privileges on the ledger.
type Privileges interface {
	// Denied returns a ledger.ErrDenied that names the missing privileges, or nil.
	Denied(ctx context.Context) error
}

// Preparer makes a ledger fit for use after PostgreSQL may have been restored.
type Preparer interface {
	// Prepare must return nil before a partition is recovered, filtered or marked in sync.
	Prepare(ctx context.Context) error
}

// Receipts says what a restore of the ledger gets back from the operator topic.
type Receipts interface {
	// KeepsPositions reports whether first positions have receipts.
	KeepsPositions(ctx context.Context) (bool, error)
}

// Items knows the review items that must reach clean before newer records.
type Items interface {
	// WaitingTopics takes the committed offsets of partitions, and returns those of their topics
	// that wait for the items of wrong keys.
	WaitingTopics(ctx context.Context, committed map[ledger.Partition]int64) ([]ledger.TopicID, error)
}

// Cache is the filter's view of Redis.
type Cache interface {
	ledger.CacheLookup
	// Confirm receives cache entries after the commit. It never blocks or fails.
	Confirm(entries []ledger.CacheEntry, now ledger.Clock)
}

// Ledger holds the ledger operations that the processor uses.
type Ledger struct {
	ID         uuid.UUID
	Registrar  Registrar
	Positions  Positions
	Privileges Privileges
	Cache      Cache
	Previous   Finder
	Preparer   Preparer // may be nil
	Receipts   Receipts // may be nil
	Items      Items    // may be nil

	// LostCleans returns a raw topic's clean topics under the activations that a restore has lost. It may be nil.
	LostCleans func(ctx context.Context, topic string) ([]string, error)
}

// Config configures a Processor. docs/reference/settings.md describes the durations and
// sizes.
type Config struct {
	faultPoints // empty without the build tag faultpoints

	Brokers     []string
	Group       string
	Slot        int // process number; used if Slots is nil
	Sessions    int
	Static      bool          // static membership (KIP-345)
	Rebalance   time.Duration // must be shorter than Transaction
	Transaction time.Duration
	Session     time.Duration
	FetchMax    int32
	FetchBudget *fetchbudget.Budget // nil selects 64 MiB for this processor
	Compression string

	MaxRecord     int64 // bytes, uncompressed
	PayloadCopies int64 // how many SEEN, and how many DRIFT, copies per row keep their payload
	BatchRecords  int   // 0 follows the load
	ChunkRecords  int   // likewise
	Parallel      int   // cores that a session decodes with; above 1, it also judges a batch while another commits
	Statements    int   // chunks of a long batch that a session registers at the same time; 0 means 1
	BatchWait     time.Duration
	StallExit     time.Duration
	ShutdownGrace time.Duration

	Principal acl.Principal // named in the suggested ACL commands

	Router   *topics.Router
	Input    topics.Input
	Ledger   Ledger
	Decoder  Decoder
	Slots    Slots           // assigns the process number; nil uses Slot
	Leaving  <-chan struct{} // close it to leave the group at shutdown; may be nil
	Log      *slog.Logger
	Registry prometheus.Registerer
	Counters *Counters // nil registers new counters without the per-scope metric

	// OutageLogged, if set, reports whether the caller is already logging an outage
	// of "kafka" or "postgres". The processor then omits its own warning, which it
	// otherwise logs once a minute. It must not block.
	OutageLogged func(service string) bool

	// FormatCodes are the reason codes of the Decoder's readers. Their metrics start at 0.
	FormatCodes []string

	// Fix, if set, says what to do when nearly all records of a topic have a reason code.
	Fix func(code string) string

	// OnBatch, if set, is called by each session after each batch. It must not block.
	OnBatch func(BatchReport)

	// Tests change these intervals. Zero selects the default.
	overdue       time.Duration // until an open transaction is reported
	blockedRetry  time.Duration // between retries of a blocked partition
	readerSilence time.Duration // until a recovery gives up waiting for records
	rebuildMax    time.Duration // longest delay before a session is rebuilt
	liveFor       time.Duration // how long batches stay short after live traffic

	// ClientOptions are added to every Kafka client (metrics hooks, tests).
	ClientOptions []kgo.Opt
}
