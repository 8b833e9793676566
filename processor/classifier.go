package processor

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// classifier gives each record of a batch its verdict and output. It isolates the records that
// PostgreSQL or a broker rejects, and pauses partitions that wait for a scope lock or a schema.
type classifier struct {
	*env
	assigned *assignment
	retries  *retries
	router   *router
	losses   *lossDetector
	streams  *changeStreams

	decoders int                         // how many goroutines decode a batch
	rejected map[ledger.Origin]rejection // records an output refused, until they are committed
	narrow   narrowing
	locked   lockedScopes
	placers  map[string]*placer // by raw topic
}

// judge decodes and registers a batch, and decides its verdicts. It starts to decode the batch
// ahead. That one, and the one that is committing, may be nil.
func (cl *classifier) judge(owned context.Context, b, ahead, committing *batch) error {
	if err := cl.losses.checkServer(owned); err != nil {
		return err
	}
	if err := cl.decode(owned, b); err != nil {
		return err
	}
	if ahead != nil {
		cl.decodeInBackground(owned, ahead)
	}
	if err := cl.losses.checkStale(owned, b); err != nil {
		return err
	}
	if err := cl.place(owned, b); err != nil {
		return err
	}
	if err := cl.checkAliases(owned, b); err != nil {
		return err
	}
	if err := cl.register(owned, b); err != nil {
		return err
	}
	cl.decide(b.items)
	if err := cl.checkCache(owned, b); err != nil {
		return err
	}
	if err := cl.checkOriginals(owned, b, committing); err != nil {
		return err
	}
	return cl.checkCorrections(owned, b)
}

// decide sets the verdicts of registered items.
func (cl *classifier) decide(items []item) {
	for i := range items {
		it := &items[i]
		it.verdict, it.reason = ledger.Decide(it.reg, it.res)
	}
	cl.applyRejections(items)
}

// observes reports whether observe mode redirects a record to clean. Only records
// that clean cannot accept are excluded.
func observes(v ledger.Verdict, reason string) bool {
	return v != ledger.New && reason != topics.CodeRecordTooLarge && reason != topics.CodeOutputRejected
}

// omits reports whether a duplicate is written without its payload. SEEN and DRIFT
// copies are numbered separately, so identical duplicates cannot crowd out a
// changed payload. A redelivered record keeps its number. A reviewer needs an item's payload.
func omits(v ledger.Verdict, res *ledger.Result, noPayload bool, copies int64) bool {
	if v != ledger.Seen && v != ledger.Drift {
		return false
	}
	if noPayload {
		return true
	}
	return res.Copy > copies && !res.Item
}

// outputs builds the one output of each record, in the order of the batch.
func (cl *classifier) outputs(b *batch) []*kgo.Record {
	outs := make([]*kgo.Record, len(b.items))
	for i := range b.items {
		outs[i] = cl.output(&b.items[i])
	}
	for first, run := range runs(b.items) {
		cl.router.keepPartition(run[0].part, outs[first:first+len(run)])
	}
	return outs
}

func (cl *classifier) output(it *item) *kgo.Record {
	f := topics.Decision{
		Origin: it.reg.Origin, Verdict: it.verdict, Reason: it.reason,
		PayloadSHA256: it.reg.PayloadSHA256, Entry: it.res.Entry, DuplicateNumber: it.res.DuplicateNumber,
		Omit: omits(it.verdict, it.res, it.decoded.NoPayload, cl.cfg.PayloadCopies), Observed: it.observed(),
		Document: topics.DocumentOf(it.reg, it.reason), JudgedAt: it.judgedAt,
	}
	if it.reg.TenantFlow != ledger.UnreadableScope {
		f.Scope = it.reg.TenantFlow
	}
	if len(it.reg.Keys) > 0 {
		f.Key, f.Aliases, f.Matched = it.reg.Keys[0].Key, it.reg.Keys[1:], it.res.Matched
		f.Namespace = namespaceOf(it)
	}
	if it.verdict == ledger.Invalid {
		f.InputKey = cl.cfg.Decoder.InputKey(it.rec)
	}

	build := cl.router.build[it.part.topic]
	if cl.rejected[it.reg.Origin].reference {
		return build.Reference(it.rec, &f, time.Now())
	}
	return build.Output(it.rec, &f)
}
