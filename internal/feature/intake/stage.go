// Package intake is the split stage: a transactional consumer group that copies each intake
// topic to its raw topic, with one record for each message of a batch.
//
// Its partitions have markers, positions and gaps like the filter's. The filter makes its dead
// letters, from records that the stage has marked.
package intake

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/config"
	"dedupledger/internal/core/fetchbudget"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/topics"
)

const (
	maxPoll     = 2000 // records of a transaction
	stopGrace   = 5 * time.Second
	askTimeout  = 5 * time.Second
	logInterval = time.Minute
)

// Config holds a Stage's dependencies.
type Config struct {
	Planner   *Planner
	Positions Positions
	Kafka     config.Kafka
	Client    []kgo.Opt // brokers and security
	Budget    *fetchbudget.Budget
	ID        func(i int) string // the transactional IDs, which follow the process's slot
	Static    bool
	Interval  time.Duration // between transactions outside a backlog
	Log       *slog.Logger
	*Metrics

	// FollowRules switches Planner.Rules to a new activation before files are cut. It may be nil.
	FollowRules func(context.Context)
}

// Stage splits until it is stopped. Only one Run may be active.
type Stage struct {
	Config

	limit      int // of the next poll
	stalls     int // chooses the transactional ID
	rejections rejections
	logged     map[string]time.Time
}

// New returns a Stage that connects when it runs.
func New(c Config) *Stage { return &Stage{Config: c, limit: maxPoll, logged: map[string]time.Time{}} }

// Metrics are the stage's counters.
type Metrics struct {
	files       *prometheus.CounterVec
	parts, lost prometheus.Counter
}

// NewMetrics registers them at 0.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	metrics := promauto.With(reg)
	s := &Metrics{
		files: metrics.NewCounterVec(prometheus.CounterOpts{Name: "dedup_split_files_total", Help: "Records of intake topics, by what the split stage did with them."}, []string{"result"}),
		parts: metrics.NewCounter(prometheus.CounterOpts{Name: "dedup_split_parts_total", Help: "Parts that the split stage has committed."}),
		lost:  metrics.NewCounter(prometheus.CounterOpts{Name: "dedup_split_lost_offsets_total", Help: "Offsets of intake topics that were deleted before the split stage read them."}),
	}
	for _, result := range []string{resultSplit, resultSingle, resultFaulty, resultKnown, resultFlow, resultRefused} {
		s.files.WithLabelValues(result)
	}
	return s
}

// Run splits until ctx ends. After an error a commit may or may not have happened, so a new
// client starts from the committed offsets.
func (s *Stage) Run(ctx context.Context) {
	for ctx.Err() == nil {
		if err := s.runSession(ctx); err != nil && ctx.Err() == nil {
			s.warn("the split stage restarts; files wait in the intake topics", "", "error", err)
			_ = wait.For(ctx, time.Second)
		}
	}
}

func (s *Stage) runSession(stop context.Context) error {
	work, abort := context.WithCancel(context.WithoutCancel(stop))
	defer abort()
	defer context.AfterFunc(stop, func() { time.AfterFunc(stopGrace, abort) })()
	x := &session{Stage: s, id: s.currentID(), targets: map[string]*target{}, starts: make(chan struct{}, maxStarts)}
	x.assigned.GroupBalancer, x.assigned.parts = kgo.CooperativeStickyBalancer(), map[partition]*part{}
	gts, err := kgo.NewGroupTransactSession(append(x.options(), kgo.WithContext(work))...)
	if err != nil {
		return fmt.Errorf("preparing the Kafka client: %w", err)
	}
	x.gts, x.cl, x.adm = gts, gts.Client(), kadm.NewClient(gts.Client())
	closeClient := sync.OnceFunc(gts.Close)
	context.AfterFunc(work, closeClient) // no context fails a record whose outcome is unknown
	x.watchdog = time.AfterFunc(s.patience(), abort)
	x.background.Go(func() { resume.WatchAssignment(work, x.cl, s.Kafka.SplitGroup(), s.Log) })
	// Abort a killed predecessor's transaction now, because the filter cannot read past it.
	_, _, err = x.cl.ProducerID(stop)
	for err == nil && stop.Err() == nil && x.id == s.currentID() {
		x.watchdog.Reset(s.Kafka.TransactionTimeout + askTimeout)
		err = errors.Join(x.step(stop, work), work.Err())
	}
	stalled := work.Err() != nil && stop.Err() == nil || errors.Is(err, kerr.ConcurrentTransactions)
	x.watchdog.Reset(stopGrace)
	member, _ := x.cl.GroupMetadata()
	closeClient()
	x.watchdog.Stop()
	abort()
	x.background.Wait()
	if stalled {
		s.stalls++
		err = fmt.Errorf("a transaction did not end: %w", cmp.Or(err, work.Err()))
	}
	if member != "" && (stalled || err == nil && s.Static) {
		x.leave(context.WithoutCancel(stop), member)
	}
	return err
}

// patience is how long a broker may take to accept records or to end a transaction.
func (s *Stage) patience() time.Duration {
	return max(min(2*askTimeout, s.Kafka.TransactionTimeout), s.Kafka.TransactionTimeout/4)
}

// currentID changes after a stall. A transaction cannot end while one of its partitions is below
// its minimum ISR, and its ID can begin no other until then.
func (s *Stage) currentID() string { return s.ID(s.stalls % 4) }

func (x *session) options() []kgo.Opt {
	k := &x.Kafka
	largest := int32(min(x.Planner.MaxRecord+topics.Overhead, 90<<20)) //nolint:gosec // below franz-go's limit on a request
	codecs := map[string]kgo.CompressionCodec{
		"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(), "lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
	}
	opts := []kgo.Opt{
		kgo.ClientID(resume.ClientIDPrefix + x.id), kgo.ConsumerGroup(k.SplitGroup()), kgo.TransactionalID(x.id),
		kgo.TransactionTimeout(k.TransactionTimeout), kgo.RebalanceTimeout(k.RebalanceTimeout), kgo.SessionTimeout(k.SessionTimeout),
		kgo.ConsumeRegex(), kgo.ConsumeTopics(x.Planner.Router.IntakePattern()), kgo.MetadataMaxAge(20 * time.Second),
		kgo.ConsumeStartOffset(kgo.NewOffset().AtStart()), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.Balancers(&x.assigned), kgo.OnPartitionsAssigned(x.assigned.onAssigned),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), // so that offsets pass a gateway's markers
		kgo.FetchMaxBytes(k.FetchMax), kgo.FetchMaxWait(250 * time.Millisecond),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(largest), kgo.ProducerBatchCompression(codecs[k.Compression]),
		kgo.ProducerLinger(100 * time.Millisecond), kgo.ConcurrentTransactionsBackoff(5 * time.Millisecond),
		kgo.AlwaysRetryEOF(), kgo.WithHooks(&x.late),
	}
	if x.Static {
		opts = append(opts, kgo.InstanceID(x.id))
	}
	return slices.Concat(opts, x.Budget.PartOptions(2), x.Client)
}

// leave hands the partitions over at once, which franz-go omits for a static member. If it
// fails, they move after the session timeout.
func (x *session) leave(ctx context.Context, member string) {
	ctx, cancel := context.WithTimeout(ctx, stopGrace/2)
	defer cancel()
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group, req.Members = x.Kafka.SplitGroup(), []kmsg.LeaveGroupRequestMember{{MemberID: member}}
	if x.Static {
		req.Members[0].InstanceID = &x.id
	}
	if cl, err := kgo.NewClient(x.Client...); err == nil { // the session's is closed
		defer cl.Close()
		_, _ = req.RequestWith(ctx, cl)
	}
}

// warn logs a message at most once a minute for each topic.
func (s *Stage) warn(message, topic string, args ...any) {
	if time.Since(s.logged[message+topic]) >= logInterval {
		s.logged[message+topic] = time.Now()
		s.Log.Warn(message, args...)
	}
}
