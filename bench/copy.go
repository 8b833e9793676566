package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"dedupledger/internal/dev/rig"
)

// copyCommand makes this program the copy.
const copyCommand = "copy"

// copy drains the topic with the same loop as the filter's, without a ledger.
func (s *stage) copy(ctx context.Context, n int) (figures, error) {
	name := fmt.Sprintf("copy.%s-%d", s.id, n)
	if err := s.makeTopic(ctx, name); err != nil {
		return figures{}, err
	}
	defer s.DropTopics(ctx, name)
	group := "bench-" + name
	child, err := rig.Program{Path: s.self}.Start(filepath.Join(s.Dir, name+".log"), s.copyArgs(name, group)...)
	if err != nil {
		return figures{}, err
	}
	return drainAndStop(ctx, child, s.Committing(group, s.o.messages))
}

func (s *stage) copyArgs(to, group string) []string {
	return []string{
		copyCommand, "-brokers", strings.Join(s.Services.KafkaBrokers, ","), "-from", s.raw, "-to", to,
		"-group", group, "-sessions", strconv.Itoa(s.o.sessions),
	}
}

// copier is the child process.
type copier struct {
	brokers, from, to, group string

	postgres   string // set for the floor, as is duplicates
	duplicates string
}

func runCopy(ctx context.Context, args []string) error {
	var c copier
	f := flag.NewFlagSet(copyCommand, flag.ContinueOnError)
	f.SetOutput(os.Stderr)
	f.StringVar(&c.brokers, "brokers", "", "host:port,...")
	f.StringVar(&c.from, "from", "", "topic")
	f.StringVar(&c.to, "to", "", "topic")
	f.StringVar(&c.group, "group", "", "consumer group")
	f.StringVar(&c.postgres, "postgres", "", "URL of the floor's database")
	f.StringVar(&c.duplicates, "duplicates", "", "topic for the floor's resends")
	sessions := f.Int("sessions", 1, "client sessions")
	if err := f.Parse(args); err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	for i := range *sessions {
		g.Go(func() error { return c.session(ctx, i) })
	}
	return g.Wait()
}

// session polls, copies and commits as the filter's session does, with the same
// client settings. It makes no attempt to mend anything.
func (c *copier) session(ctx context.Context, i int) error {
	gts, err := kgo.NewGroupTransactSession(c.options(i)...)
	if err != nil {
		return fmt.Errorf("opening session %d: %w", i, err)
	}
	defer gts.CloseAllowingRebalance()
	if _, _, err := gts.Client().ProducerID(ctx); err != nil {
		return fmt.Errorf("fencing: %w", err)
	}

	keys, err := openFloor(ctx, c.postgres)
	if err != nil {
		return err
	}
	defer keys.close(ctx)

	for ctx.Err() == nil {
		records, err := poll(ctx, gts)
		if err != nil {
			return err
		}
		if len(records) == 0 {
			continue
		}
		resends, err := keys.resends(ctx, records)
		if err != nil {
			return err
		}
		if err := c.transact(gts, records, resends); err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) options(i int) []kgo.Opt {
	id := fmt.Sprintf("%s-0-%d", c.group, i)
	return []kgo.Opt{
		kgo.SeedBrokers(strings.Split(c.brokers, ",")...), kgo.ClientID("bench-" + id),
		kgo.ConsumerGroup(c.group), kgo.TransactionalID(id), kgo.InstanceID(id),
		kgo.TransactionTimeout(60 * time.Second), kgo.RebalanceTimeout(30 * time.Second), kgo.SessionTimeout(10 * time.Second),
		kgo.Balancers(kgo.CooperativeStickyBalancer()), kgo.ConsumeTopics(c.from),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeStartOffset(kgo.NewOffset().AtStart()),
		kgo.FetchMaxBytes(16 << 20), kgo.FetchMaxPartitionBytes(512 << 10), kgo.FetchMaxWait(250 * time.Millisecond),
		kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.Lz4Compression()),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
	}
}

// poll waits for a first record, then at most 20 ms for a full batch
// (processor.batch_wait of release 0.2.0).
func poll(ctx context.Context, gts *kgo.GroupTransactSession) ([]*kgo.Record, error) {
	records, err := pollOnce(ctx, gts, batch, 500*time.Millisecond)
	if err != nil || len(records) == 0 {
		return nil, err
	}
	for end := time.Now().Add(20 * time.Millisecond); len(records) < batch; {
		left := time.Until(end)
		if left <= 0 {
			break
		}
		more, err := pollOnce(ctx, gts, batch-len(records), left)
		if err != nil {
			return nil, err
		}
		records = append(records, more...)
	}
	return records, nil
}

func pollOnce(ctx context.Context, gts *kgo.GroupTransactSession, most int, wait time.Duration) ([]*kgo.Record, error) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	fetches := gts.PollRecords(ctx, most)
	for _, e := range fetches.Errors() {
		if !errors.Is(e.Err, context.DeadlineExceeded) && !errors.Is(e.Err, context.Canceled) {
			return nil, fmt.Errorf("fetching: %w", e.Err)
		}
	}
	return fetches.Records(), nil
}

func (c *copier) transact(gts *kgo.GroupTransactSession, records []*kgo.Record, resends []bool) error {
	if err := gts.Begin(); err != nil {
		return fmt.Errorf("beginning a transaction: %w", err)
	}
	first := kgo.AbortingFirstErrPromise(gts.Client())
	for i, r := range records {
		out := &kgo.Record{Topic: c.to, Partition: r.Partition, Key: r.Key, Value: r.Value, Headers: r.Headers, Timestamp: r.Timestamp}
		if resends[i] {
			out.Topic = c.duplicates
		}
		gts.Produce(context.Background(), out, first.Promise())
	}
	if err := gts.Client().Flush(context.Background()); err != nil {
		return fmt.Errorf("flushing: %w", err)
	}
	produced := first.Err()
	if _, err := gts.End(context.Background(), produced == nil); err != nil {
		return fmt.Errorf("ending a transaction: %w", err)
	}
	if produced != nil {
		return fmt.Errorf("producing: %w", produced)
	}
	return nil // not committed: a rebalance; the records come again
}
