package intake

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/payload/split"
	"dedupledger/topics"
	"dedupledger/topics/laterequest"
)

const pauseTime = 3 * time.Second

// errAgain aborts a transaction, whose records are then polled again. Whoever returns it has
// changed what will happen to them.
var errAgain = errors.New("the transaction must be repeated")

type partition struct {
	topic  string
	number int32
}

// session is the life of one Kafka client.
type session struct {
	*Stage
	id   string
	gts  *kgo.GroupTransactSession
	cl   *kgo.Client
	adm  *kadm.Client
	late laterequest.Guard

	paused  map[partition]time.Time // until
	targets map[string]*target      // by intake topic
}

// step copies one poll in one transaction.
func (x *session) step(stop, ctx context.Context) error {
	fetches, err := x.poll(stop)
	if err != nil || fetches.NumRecords() == 0 {
		return err
	}
	if err := errors.Join(x.late.Check(), x.gts.Begin()); err != nil {
		return fmt.Errorf("beginning a transaction: %w", err)
	}
	from := x.cl.CommittedOffsets()
	files, err := x.plan(ctx, fetches)
	if err == nil {
		err = x.write(ctx, files)
	}
	tried := false
	ctx = kgo.PreTxnCommitFnContext(ctx, func(*kmsg.TxnOffsetCommitRequest) error { tried = true; return nil })
	committed, endErr := x.gts.End(ctx, err == nil)
	if committed {
		x.limit = min(2*x.limit, maxPoll)
		x.count(files)
		x.countLost(fetches, from)
		return nil
	}
	x.limit = max(1, fetches.NumRecords()/2)
	if tried && endErr == nil {
		return errors.New("a commit was not confirmed")
	}
	if errors.Is(err, errAgain) {
		return endErr
	}
	return errors.Join(err, endErr)
}

func (x *session) poll(ctx context.Context) (kgo.Fetches, error) {
	for p, until := range x.paused {
		if time.Now().After(until) {
			delete(x.paused, p)
			x.cl.ResumeFetchPartitions(map[string][]int32{p.topic: {p.number}})
		}
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	fetches := x.gts.PollRecords(ctx, x.limit)
	for _, e := range fetches.Errors() {
		switch {
		case errors.Is(e.Err, ctx.Err()):
		case e.Topic == "", errors.Is(e.Err, kerr.UnknownTopicID): // the group's, or the topic was created again
			return nil, fmt.Errorf("polling: %w", e.Err)
		default:
			x.warn("reading an intake topic failed", e.Topic, "topic", e.Topic, "partition", e.Partition, "error", e.Err)
		}
	}
	return fetches, nil
}

// pause lets the other partitions go on without that of rec.
func (x *session) pause(rec *kgo.Record, why error) error {
	x.paused[partition{rec.Topic, rec.Partition}] = time.Now().Add(pauseTime)
	x.cl.PauseFetchPartitions(map[string][]int32{rec.Topic: {rec.Partition}})
	x.warn("files wait in an intake topic", rec.Topic, "record", addressOf(rec), "why", why)
	return errAgain
}

func (x *session) plan(ctx context.Context, fetches kgo.Fetches) (files []*File, err error) {
	var size int64
	for rec := range fetches.RecordsAll() {
		if rec.Attrs.IsControl() {
			continue
		}
		to := x.target(ctx, rec.Topic)
		if to.err != nil {
			err = x.pause(rec, to.err)
			continue
		}
		if size > split.MaxBytes { // the transaction could time out
			return nil, errAgain
		}
		f := x.Planner.read(rec, addressOf(rec), to.route)
		f.partition = to.partition(rec)
		files, size = append(files, f), size+max(f.size(), 8*int64(f.held))
	}
	if err != nil {
		return nil, err
	}
	if err := x.consultLedger(ctx, files); err != nil {
		return nil, err
	}
	return files, x.awaitMarkers(ctx, files)
}

// consultLedger asks scope by scope, because after a restore only some may have to wait.
func (x *session) consultLedger(ctx context.Context, files []*File) error {
	batches := map[topics.Scope][]*File{}
	for _, f := range files {
		if f.result == resultSplit {
			batches[f.scope] = append(batches[f.scope], f)
		}
	}
	for _, own := range batches {
		ctx, cancel := context.WithTimeout(ctx, x.Kafka.TransactionTimeout/2)
		err := x.Planner.keepKnown(ctx, own)
		if cancel(); err != nil {
			return x.pause(own[0].in, err)
		}
	}
	return nil
}

func (x *session) count(files []*File) {
	for _, f := range files {
		switch f.result {
		case resultSplit:
			if x.parts.Add(float64(f.batch.Len())); f.batch.Fault != nil {
				f.result = resultFaulty
				x.warn("a part of a file goes to dead-letter", f.in.Topic, "record", f.origin, "why", f.batch.Fault)
			}
		case resultRefused:
			x.warn("a file goes to dead-letter whole", f.in.Topic, "record", f.origin, "reason", f.refusal, "error", x.rejections.files[f.origin].cause)
			delete(x.rejections.files, f.origin)
		}
		x.files.WithLabelValues(f.result).Inc()
	}
}

// countLost reports the offsets between the previous commit and the start of the log.
func (x *session) countLost(fetches kgo.Fetches, from map[string]map[int32]kgo.EpochOffset) {
	fetches.EachPartition(func(p kgo.FetchTopicPartition) {
		at, known := from[p.Topic][p.Partition]
		if !known || at.Offset < 0 || len(p.Records) == 0 {
			return
		}
		if n := min(p.LogStartOffset, p.Records[0].Offset) - at.Offset; n > 0 {
			x.lost.Add(float64(n))
			x.Log.Error("files were deleted from an intake topic before they were split; ask their senders to resend",
				"topic", p.Topic, "partition", p.Partition, "from", at.Offset, "offsets", n, "before", p.Records[0].Timestamp)
		}
	})
}
