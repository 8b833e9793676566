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
	result   ledger.Result // kept here, because it would escape to the heap for each record
	memory   *memory
	tally    tally
	streams  streams.Topic
}

// verdict is the result for one record.
type verdict struct {
	ledger.Verdict
	reason, key string
	pastWindow  time.Duration // the window, if this repeat of a key came after it
}

func newJudge(r Rules) *judge {
	j := &judge{rules: r, memory: newMemory(), streams: streams.Topic{}}
	for range min(maxDecoders, runtime.GOMAXPROCS(0)) {
		j.decoders = append(j.decoders, r.NewDecoder())
	}
	return j
}

// decode extracts a batch's keys and hashes in parallel, which is most of the work.
func (j *judge) decode(ctx context.Context, batch []*kgo.Record) error {
	j.batch = slices.Grow(j.batch[:0], len(batch))[:len(batch)]
	j.memory.now = time.Now().Truncate(time.Millisecond)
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

// grows reports whether the ith record of the batch may need more memory.
func (j *judge) grows(i int) bool {
	r := &j.batch[i]
	found, nth := j.memory.find(r, r.Keys)
	return len(r.Keys) > 0 && (found == nil || nth > 0 || delivers(r))
}

// judge registers and counts the ith record of the batch.
func (j *judge) judge(i int, rec *kgo.Record) (v verdict) {
	r := &j.batch[i]
	found, nth := j.match(r)
	var first *row // of the key, in whichever window
	if len(r.Keys) > 0 {
		first = j.memory.first(&r.Keys[nth])
	}
	var heldAs string
	if found == nil {
		found, heldAs = j.memory.neighborOf(r)
	}
	j.result = ledger.Result{}
	switch {
	case heldAs != "":
		j.result.Entry = j.memory.entry(found, r)
		j.result.Drift = j.memory.holdWithNeighbor(found, r, heldAs)
	case found != nil:
		j.result.Entry = j.memory.entry(found, r)
		if nth > 0 || found.primary != j.memory.digest(&r.Keys[0]).short() {
			j.result.Matched = r.Keys[nth].Key
		}
		j.result.Drift = j.onDrift(found, r, nth)
		if j.result.Matched == "" {
			j.result.Drift = j.memory.afterWindow(found, r, j.result.Drift)
		}
	case len(r.Keys) > 0:
		j.memory.insert(r, rec.Timestamp.UnixMilli())
		j.result.Entry.Origin, j.result.Inserted = r.Origin, true
	}
	v.Verdict, v.reason = j.rules.Decide(r, &j.result)
	if len(r.Keys) > 0 {
		v.key = r.Keys[nth].Key
	}
	if found != nil && !ledger.IsCorrection(v.Verdict, v.reason) {
		j.tally.duplicate(cmp.Or(first, found), &r.Keys[nth], rec, v.Verdict)
	}
	if first != nil {
		v.pastWindow = j.tally.repeat(first, r, rec, v.Verdict)
	}
	j.tally.count(&v, rec)
	return v
}

// match returns the row of the first known key, and that key's index. A later key takes
// precedence if only its message has the record's payload, and otherwise the alias document does.
func (j *judge) match(r *ledger.Registration) (found *row, nth int) {
	j.memory.meetIssuers(r)
	if found, nth = j.memory.find(r, r.Keys); found == nil {
		return j.memory.rowOfTransfer(r), 0
	}
	if nth == len(r.Keys)-1 || j.memory.hasPayload(found, r) {
		return found, nth
	}
	for i := nth + 1; i < len(r.Keys); i++ {
		if other, _ := j.memory.find(r, r.Keys[i:i+1]); other != nil && j.memory.hasPayload(other, r) {
			return other, i
		} else if other != nil && other != found && isDocument(r.Keys[i]) {
			found, nth = other, i
		}
	}
	return found, nth
}
