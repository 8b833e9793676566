package processor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// schemaWait is how long a schema may delay a whole batch.
const schemaWait = time.Second

// blockedRegistry is the reason of a partition that waits for a schema.
const blockedRegistry = "schema_registry"

// errAwaitsSchema means that a batch must be fetched again without the partitions that
// wait for a schema.
var errAwaitsSchema = errors.New("a schema is not available")

// awaitSchema blocks a partition until resumeDecodable finds its value decodable.
func (cl *classifier) awaitSchema(p *part, e *topics.SchemaError) {
	p.undecoded = e
	cl.narrow.forget(p)
	cl.assigned.block(p, blockedRegistry, e.Error())
	cl.kafka.pause([]*part{p})
}

// resumeDecodable retries the partitions whose schema has arrived. The others stay blocked
// without a retry, which would cost the running partitions a batch.
func (cl *classifier) resumeDecodable(ctx context.Context) {
	for _, p := range cl.assigned.parts {
		if p.undecoded == nil {
			continue
		}
		err := p.undecoded.Retry(ctx)
		switch {
		case err == nil:
			cl.log.Info("the Schema Registry has answered; resuming", "topic", p.topic, "partition", p.partition)
			p.undecoded = nil
			p.dueNow()
		case p.why != err.Error():
			cl.assigned.block(p, blockedRegistry, err.Error())
		default:
			p.dueIn(blockedWait)
		}
	}
}

// awaitForgottenSchemas blocks the partitions whose redelivered records would lose their verdict:
//
//	A is decoded and registered as NEW, and the filter crashes before the commit
//	the next filter asks a registry that lacks A's schema, and A goes to dead-letter
//	A's row makes every resend a duplicate of a record that is not in clean
func (cl *classifier) awaitForgottenSchemas(ctx context.Context, b *batch) error {
	var items []*item
	var regs []ledger.Registration
	for i := range b.items {
		it := &b.items[i]
		lacksSchema := it.reg.Reason == topics.CodeAvroUnknownSchema || it.reg.Reason == topics.CodeAvroBadSchema
		if lacksSchema && it.reg.Origin.At().Less(it.part.Decided()) {
			items, regs = append(items, it), append(regs, *it.reg)
		}
	}
	if len(regs) == 0 {
		return nil
	}
	accepted, err := cl.cfg.Ledger.Previous.Accepted(ctx, regs)
	for _, i := range accepted {
		it := items[i]
		if err = errAwaitsSchema; it.part.phase == blocked {
			continue
		}
		ref, _, _ := topics.SchemaOf(it.rec)
		cl.narrow.forget(it.part)
		cl.assigned.block(it.part, blockedRegistry, fmt.Sprintf("%s was accepted with schema %s, which the Schema Registry now lacks: "+
			"restore the schema, or give the record up with dedup skip", addressOf(it), ref))
		cl.kafka.pause([]*part{it.part})
	}
	return err
}
