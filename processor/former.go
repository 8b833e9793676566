package processor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/fetchbudget"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// RecoverFormer restores the ledger's rows from the outputs after the partition's committed offset,
// and returns their number. No session can do that, because none is assigned such a partition.
// cfg needs only Kafka, the Router, what reads a record, and the ledger's Positions and Previous.
func RecoverFormer(ctx context.Context, cfg *Config, adm *kadm.Client, former *resume.FormerPartition) (int64, error) {
	p := &Processor{cfg: *cfg, budget: fetchbudget.New(fetchbudget.Default)}
	return p.recoverFormer(ctx, adm, former, ledger.NewFencingToken())
}

func (p *Processor) recoverFormer(ctx context.Context, adm *kadm.Client, former *resume.FormerPartition, token ledger.FencingToken) (int64, error) {
	cfg := &p.cfg
	row, err := claimFormer(ctx, cfg.Ledger.Positions, former.Key, token)
	if err != nil {
		return 0, err
	}
	if err := recordExpired(ctx, cfg.Ledger.Positions, former, &row, token); err != nil {
		return 0, err
	}
	noteBackup(&row, former.Key.Topic)

	f := newFormerRecovery(p, former, &row, token)
	r, err := f.proc.openReader(ctx, adm, former.From, f.partitions, func(rec *kgo.Record) (recoveredOutput, bool) {
		return f.keepByOffset(ctx, rec)
	})
	if err != nil {
		return 0, err
	}
	defer r.close()
	for {
		t, more, err := r.next(ctx)
		if err = errors.Join(err, f.undecoded); err != nil {
			return f.count, err
		}
		if more {
			f.add(&t)
		} else {
			f.passSkips(f.afterSkips(f.last))
		}
		if !more || len(f.batch) == ledger.MaxChunk {
			err = f.flush(ctx)
		}
		if !more || err != nil {
			return f.count, err
		}
	}
}

// claimFormer creates the position if the backup is older than the partition.
func claimFormer(ctx context.Context, positions Positions, key ledger.PositionKey, token ledger.FencingToken) (ledger.PositionRow, error) {
	if _, err := positions.OpenPosition(ctx, key, token, ledger.Position{}, nil); err != nil {
		return ledger.PositionRow{}, err
	}
	row, _, err := positions.Fence(ctx, key, token)
	return row, err
}

// recordExpired stores the gap first, because the first batch moves the position past it.
func recordExpired(ctx context.Context, positions Positions, former *resume.FormerPartition, row *ledger.PositionRow, token ledger.FencingToken) error {
	if former.Expired.Offsets() == 0 {
		return nil
	}
	id := former.Key.Partition
	fence := &ledger.Advance{Partition: id, Token: token, Seq: row.Seq, Decided: row.Decided}
	note := "clean had lost these outputs before they were recovered, so their resends are NEW"
	_, err := positions.RecordGap(ctx, fence, &ledger.Gap{Partition: id, Range: former.Expired, Kind: ledger.GapRetired, Note: note})
	return err
}

// noteBackup keeps the decided offset of the backup, which each batch then saves with the position.
func noteBackup(row *ledger.PositionRow, topic string) {
	if row.Outputs == nil {
		row.Outputs = ledger.Outputs{}
	}
	if row.Outputs[topic] == nil {
		row.Outputs[topic] = map[int32]int64{}
	}
	if _, noted := row.Outputs[topic][ledger.OutputsRecoveredFrom]; !noted {
		row.Outputs[topic][ledger.OutputsRecoveredFrom] = row.Decided.Offset
	}
}

// formerRecovery is a recovery without the raw log. It records only the gaps of skips, and takes
// the leader epochs from the outputs in clean.
type formerRecovery struct {
	*recovery
	logged time.Time
}

func newFormerRecovery(proc *Processor, former *resume.FormerPartition, row *ledger.PositionRow, token ledger.FencingToken) *formerRecovery {
	key := former.Key
	cfg := &proc.cfg
	w := &recovery{
		cluster: &cluster{&env{proc: proc, cfg: cfg, log: cfg.Log}},
		p:       part{topicPartition: topicPartition{key.Topic, key.Partition.Partition}, id: key.Partition, token: token, row: row},
		l:       recoveryRange{verify: true, outs: row.Outputs},
		latest:  former.Epoch, clean: former.Clean, seq: row.Seq, decided: row.Decided, last: row.Committed,
	}
	w.route = &topics.Route{Raw: key.Topic}
	if route, err := cfg.Router.Route(key.Topic); err == nil {
		w.route = route
	}
	for topic, starts := range former.From {
		for n := range starts {
			w.partitions = append(w.partitions, topicPartition{topic, n})
		}
	}
	return &formerRecovery{recovery: w, logged: time.Now()}
}

// keepByOffset lets the reader merge the outputs by raw offset alone, because the epochs of
// duplicates and dead letters are unknown.
func (f *formerRecovery) keepByOffset(ctx context.Context, rec *kgo.Record) (recoveredOutput, bool) {
	o, err := topics.ReadOutput(rec)
	if err != nil || o.Origin.Offset < f.last.Offset {
		return recoveredOutput{}, false
	}
	f.raiseEpoch(&o)
	t, kept := f.keep(ctx, rec)
	t.origin.Epoch = 0
	return t, kept
}

// laterEpochs is how many leader elections are expected at most between two deliveries of a partition.
const laterEpochs = 1000

// raiseEpoch follows the leader elections since the backup, which only the deliveries still show.
func (f *formerRecovery) raiseEpoch(o *topics.Output) {
	if o.Origin.Partition != f.p.partition || !o.MayBeFrom(f.p.topic, f.p.id.Topic) {
		return
	}
	if _, known := o.Epoch(f.p.id.Topic, 0, f.latest); known {
		return
	}
	if epoch, found := o.Epoch(f.p.id.Topic, f.latest+1, f.latest+laterEpochs); found {
		f.latest = epoch
	}
}

// add gives an output outside clean the epoch of the record before it.
func (f *formerRecovery) add(t *recoveredOutput) {
	origin := &t.recovered.Origin
	if origin.Offset < f.last.Offset { // a mirror that restarts copies some records twice
		return
	}
	if !t.clean {
		origin.Epoch = f.last.Epoch
	}
	if !t.clean && origin.Offset >= f.decided.Offset {
		origin.Epoch = max(origin.Epoch, f.decided.Epoch)
	}
	f.passSkips(origin.At())
	f.batch, f.last = append(f.batch, t.recovered), origin.Next()
}

// passSkips moves on to a position before which no further output lies.
func (f *formerRecovery) passSkips(to ledger.Position) {
	f.gaps = append(f.gaps, f.skipsIn(f.last, to)...)
	f.last = f.last.Max(to)
}

func (f *formerRecovery) flush(ctx context.Context) (err error) {
	if len(f.batch) == 0 && len(f.gaps) == 0 {
		return nil
	}
	f.seq, f.decided, err = f.learn(ctx, &ledger.RecoveryBatch{
		Partition: f.p.id, Token: f.p.token, Recovered: f.batch, To: f.last, Outputs: f.l.outs, Gaps: f.gaps,
		KnownSeq: f.seq, KnownD: f.decided,
	})
	if err != nil {
		return fmt.Errorf("saving recovered rows: %w", err)
	}
	f.count += int64(len(f.batch))
	f.batch = f.batch[:0]
	f.gaps = nil
	if time.Since(f.logged) > recoveryProgress {
		f.logged = time.Now()
		f.log.Info("recovering ledger rows from the output topics", "topic", f.p.topic, "partition", f.p.partition, "records", f.count)
	}
	return nil
}
