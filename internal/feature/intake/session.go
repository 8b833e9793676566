package intake

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/internal/core/laterequest"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// errAgain aborts a transaction, whose records are then polled again. Whoever returns it has
// changed what will happen to them.
var errAgain = errors.New("the transaction must be repeated")

// session is the life of one Kafka client.
type session struct {
	*Stage
	id   string
	gts  *kgo.GroupTransactSession
	cl   *kgo.Client
	adm  *kadm.Client
	late laterequest.Guard

	assigned   assignment
	mine       map[partition]*part // a copy of assigned, for the loop
	targets    map[string]*target  // by intake topic
	background sync.WaitGroup
	starts     chan struct{} // limits the calls of locate
	oneFile    sync.Mutex    // see firstFile
	due        time.Time     // of the next transaction; see gather
	watchdog   *time.Timer   // ends the client, which alone interrupts records in flight
}

// step copies one poll in one transaction.
func (x *session) step(stop, ctx context.Context) error {
	defer x.save(ctx)
	fetches, err := x.poll(stop, ctx)
	if err != nil || fetches.NumRecords() == 0 {
		return err
	}
	defer func() { // some records may be left, and an abort rewinds to the group's offsets
		for _, p := range x.mine {
			if p.running {
				x.seek(p)
			}
		}
	}()
	files, ends := x.plan(ctx, fetches)
	if len(ends) == 0 {
		return nil
	}
	if err := errors.Join(x.late.Check(), x.gts.Begin()); err != nil {
		return fmt.Errorf("beginning a transaction: %w", err)
	}
	for _, next := range []func(context.Context, []*File) error{x.consultLedger, x.awaitMarkers, x.write} {
		if err == nil {
			err = next(ctx, files)
		}
	}
	committed, endErr := x.end(ctx, ends, err == nil)
	if committed {
		x.limit = min(2*x.limit, maxPoll)
		x.count(files)
		return nil
	}
	if x.limit = max(1, len(files)/2); errors.Is(err, errAgain) {
		return endErr
	}
	return errors.Join(err, endErr)
}

// end commits the offsets with their markers, or aborts.
func (x *session) end(ctx context.Context, ends map[*part]ledger.Position, commit kgo.TransactionEndTry) (bool, error) {
	var marks []resume.Mark
	ctx = kgo.PreTxnCommitFnContext(ctx, func(req *kmsg.TxnOffsetCommitRequest) error {
		for p, at := range ends {
			marks = append(marks, resume.Mark{
				Topic: p.topic, Partition: p.number, Epoch: at.Epoch, Marker: topics.Marker{Ledger: x.Positions.ID(), Topic: p.Partition.Topic, Offset: at.Offset},
			})
		}
		resume.Stamp(req, marks)
		return nil
	})
	x.watchdog.Reset(x.patience())
	committed, err := x.gts.End(ctx, commit)
	if committed {
		for p, at := range ends {
			p.Committed = at
			p.next = at
		}
	} else if marks != nil && err == nil {
		err = errors.New("a commit was not confirmed")
	}
	return committed, err
}

func (x *session) poll(stop, ctx context.Context) (kgo.Fetches, error) {
	wait := 250 * time.Millisecond
	if x.startWaiting(ctx) {
		wait /= 10
	}
	fetches := x.gather(stop, wait)
	x.refresh(ctx)
	for _, e := range fetches.Errors() {
		switch p := x.mine[partition{e.Topic, e.Partition}]; {
		case e.Topic == "", errors.Is(e.Err, kerr.UnknownTopicID): // the group's, or the topic was created again
			return nil, fmt.Errorf("polling: %w", e.Err)
		case p == nil:
			x.warn("reading an intake topic failed", e.Topic, "topic", e.Topic, "error", e.Err)
		case p.running && !hasRecords(fetches, p): // those before an unreadable one go first
			x.block(ctx, p, p.Partition, e.Err)
		}
	}
	return fetches, nil
}

func hasRecords(fetches kgo.Fetches, p *part) bool {
	return slices.ContainsFunc(fetches.Records(), func(r *kgo.Record) bool { return partition{r.Topic, r.Partition} == p.partition })
}

// maxWork bounds the memory and duration of a transaction. Its last file may exceed that.
const maxWork = 16 << 20

// plan reads the first files of a poll, and returns the position after them.
func (x *session) plan(ctx context.Context, fetches kgo.Fetches) (files []*File, ends map[*part]ledger.Position) {
	if x.FollowRules != nil && fetches.NumRecords() > 0 {
		x.FollowRules(ctx)
	}

	var work int64
	ends = map[*part]ledger.Position{}
	fetches.EachTopic(func(t kgo.FetchTopic) {
		t.EachRecord(func(rec *kgo.Record) {
			p := x.mine[partition{rec.Topic, rec.Partition}]
			if p != nil && p.running && t.TopicID != p.Partition.Topic {
				x.suspend(p, pauseTime)
			}
			if p == nil || !p.running || work > maxWork || !p.Committed.Less(after(rec)) {
				return
			}
			if !rec.Attrs.IsControl() {
				to := x.target(ctx, rec.Topic)
				number, err := to.partition(rec)
				if err != nil {
					if _, begun := ends[p]; begun {
						work = maxWork + 1 // a blocked partition must commit nothing
					} else {
						x.block(ctx, p, p.Partition, err)
					}
					return
				}
				f := x.Planner.read(rec, addressOf(rec), to.route)
				f.partition = number
				files, work = append(files, f), work+max(f.size(), int64(f.held))
			}
			ends[p] = after(rec)
		})
	})
	return files, ends
}

// consultLedger asks scope by scope, because after a restore only some may have to wait.
func (x *session) consultLedger(ctx context.Context, files []*File) error {
	batches := map[topics.Scope][]*File{}
	for _, f := range files {
		if f.needsLedger() {
			batches[f.scope] = append(batches[f.scope], f)
		}
	}
	for _, own := range batches {
		asking, cancel := context.WithTimeout(ctx, x.Kafka.TransactionTimeout/2)
		err := x.Planner.consult(asking, own)
		if cancel(); err != nil {
			return x.pause(ctx, own[0].in, err)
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
