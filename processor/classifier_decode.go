package processor

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"dedupledger/topics"
)

// decode builds the registrations of a batch. INVALID records pass through the same
// later steps as valid ones. If a schema is not available, it blocks the partitions that
// need it and returns errAwaitsSchema.
func (cl *classifier) decode(ctx context.Context, b *batch) (err error) {
	d := b.awaitDecoding()
	if d == nil || d.preparedAt != cl.losses.preparedAt { // preparing the ledger can change the rules in use
		d = &decoding{}
		cl.decodeShares(ctx, b, d, cl.decoders)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if cl.proc.rerouted() {
		return errRerouted
	}
	for _, parts := range d.waiting {
		for p, e := range parts {
			if err = errAwaitsSchema; p.phase != blocked { // unless an earlier record blocked it
				cl.awaitSchema(p, e)
			}
		}
	}
	b.decoded = time.Now()
	return err
}

// decoding is the outcome of decodeShares.
type decoding struct {
	waiting []map[*part]*topics.SchemaError // by share

	// Both are set only in the background.
	done       chan struct{}
	preparedAt int64
}

// decodeInBackground decodes b until b.awaitDecoding returns.
func (cl *classifier) decodeInBackground(ctx context.Context, b *batch) {
	d := &decoding{done: make(chan struct{}), preparedAt: cl.losses.preparedAt}
	b.decoding = d
	cl.background.Go(func() {
		defer close(d.done)
		// With every core decoding, Go would notice the ledger's answers up to 10 ms late.
		cl.decodeShares(ctx, b, d, max(1, cl.decoders-1))
	})
}

// awaitDecoding returns nil unless the batch was decoded in the background.
func (b *batch) awaitDecoding() (d *decoding) {
	if d, b.decoding = b.decoding, nil; d != nil {
		<-d.done
	}
	return d
}

// decodeShares divides a batch among the decoders. It must not touch the session's partitions.
func (cl *classifier) decodeShares(ctx context.Context, b *batch, d *decoding, decoders int) {
	began := time.Now()
	shares := min(decoders, (len(b.items)+shortChunk-1)/shortChunk)
	d.waiting = make([]map[*part]*topics.SchemaError, shares)
	share := func(n int) {
		d.waiting[n] = cl.decodeRange(ctx, b, len(b.items)*n/shares, len(b.items)*(n+1)/shares)
	}
	var others sync.WaitGroup
	for n := 1; n < shares; n++ {
		others.Go(func() { share(n) })
	}
	share(0)
	others.Wait()
	b.checkFirst = slices.ContainsFunc(b.items, func(it item) bool { return len(it.reg.Keys) > 1 || it.reg.RecordClock })
	cl.m.stage("decode", time.Since(began))
}

// decodeRange decodes b.items[from:to], and returns the partitions that lack a schema. It
// changes nothing but those items.
func (cl *classifier) decodeRange(ctx context.Context, b *batch, from, to int) map[*part]*topics.SchemaError {
	waiting := map[*part]*topics.SchemaError{}
	patience := schemaWait
	for first, run := range runs(b.items[from:to]) {
		if waiting[run[0].part] != nil || ctx.Err() != nil {
			continue
		}

		records := b.records[from+first:][:len(run)]
		err := cl.cfg.Decoder.Decode(ctx, cl.router.routes[run[0].rec.Topic], records, patience)
		if e, ok := errors.AsType[*topics.SchemaError](err); ok {
			waiting[run[0].part] = e
			patience = time.Nanosecond // a batch waits in vain only once
		}
	}
	return waiting
}
