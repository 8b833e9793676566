package try

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	streams "dedupledger/internal/core/changes"
	"dedupledger/internal/feature/memledger"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Decoder is the filter's code for the keys of one topic; see decode.TopicEvaluator.
type Decoder interface {
	Registration(ctx context.Context, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error)
	Value(ctx context.Context, rec *kgo.Record) ([]byte, error)
}

// Rules is the filter's code under one configuration; see decode.Evaluator.
type Rules struct {
	NewDecoder func() Decoder // called once for each goroutine
	Decide     func(*ledger.Registration, *ledger.Result) (ledger.Verdict, string)
}

// maxDecoders bounds the memory that large payloads take while they are parsed.
const maxDecoders = 4

// judge applies one configuration to the records.
type judge struct {
	rules    Rules
	decoders []Decoder
	batch    []ledger.Registration
	result   ledger.Result     // kept here, because it would escape to the heap for each record
	memory   *memledger.Ledger // no row expires, because a first run filters the records within moments
	tally    tally
	streams  streams.Topic
}

// verdict is the result for one record.
type verdict struct {
	ledger.Verdict
	reason, key string
	row         *memledger.Row // nil without a key
	pastWindow  time.Duration  // the window, if this repeat of a key came after it
}

func newJudge(r Rules) *judge {
	j := &judge{rules: r, memory: memledger.New(), streams: streams.Topic{}}
	for range min(maxDecoders, runtime.GOMAXPROCS(0)) {
		j.decoders = append(j.decoders, r.NewDecoder())
	}
	return j
}

// decode extracts a batch's keys and hashes in parallel, which is most of the work.
func (j *judge) decode(ctx context.Context, batch []*kgo.Record) error {
	j.batch = slices.Grow(j.batch[:0], len(batch))[:len(batch)]
	j.memory.Now = time.Now().Truncate(time.Millisecond)
	var g errgroup.Group
	for n, d := range j.decoders {
		g.Go(func() (err error) {
			for i := n * len(batch) / len(j.decoders); i < (n+1)*len(batch)/len(j.decoders) && err == nil; i++ {
				origin := ledger.Origin{Ingress: ledger.IngressKafka, Partition: batch[i].Partition, Offset: batch[i].Offset}
				j.batch[i], err = d.Registration(ctx, batch[i], origin)
				j.batch[i].RecordTime = topics.RecordTime(batch[i])
			}
			return err
		})
	}
	return g.Wait()
}

// judge registers and counts the ith record of the batch.
func (j *judge) judge(i int, rec *kgo.Record) (v verdict) {
	r := &j.batch[i]
	met := j.memory.Register(r, &j.result)
	v.row = met.Row
	if j.result.Inserted {
		at := rec.Timestamp.UnixMilli()
		met.Row.Tally = memledger.Tally{First: at, Last: at}
	}

	v.Verdict, v.reason = j.rules.Decide(r, &j.result)
	if len(r.Keys) > 0 {
		v.key = r.Keys[met.Key].Key
	}
	if met.Row != nil && !j.result.Inserted && !ledger.IsCorrection(v.Verdict, v.reason) {
		j.tally.duplicate(&cmp.Or(met.First, met.Row).Tally, &r.Keys[met.Key], rec, v.Verdict)
	}
	if met.First != nil {
		v.pastWindow = j.tally.repeat(&met.First.Tally, r, rec, v.Verdict)
	}
	j.tally.count(&v, rec)
	return v
}
