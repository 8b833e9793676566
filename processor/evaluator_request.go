package processor

import (
	"context"
	"errors"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// Request returns the registration that the filter would make of a document that came through the
// API. As in the filter, a key of replaced rules counts if previous has its row.
func (a *Evaluator) Request(ctx context.Context, previous PayloadFinder, scope topics.Scope, rec *kgo.Record, o ledger.Origin) (ledger.Registration, error) {
	cl := classifier{
		env:    &env{cfg: &Config{Input: a.Input, Keyer: a.Keyer, Values: a.Values, MaxRecord: a.MaxRecord}},
		router: &router{routes: map[string]*topics.Route{rec.Topic: {Scope: scope}}},
	}
	// A record without an ID gets a key from its address, so the attempt must stand for one.
	r := ledger.Registration{Origin: ledger.Origin{Topic: ledger.TopicID(uuid.NewSHA1(uuid.Nil, []byte(o.Client+"/"+o.Attempt)))}}
	b := batch{items: []item{{rec: rec, reg: &r}}}
	if err := cl.decodeRun(ctx, &newDecoders(cl.cfg)[0], b.items, make([]ledger.Key, 1)); err != nil {
		return r, err
	}
	c, err := cl.previousKeys(ctx, &b)
	if err == nil && len(c.of) > 0 {
		err = c.choose(ctx, previous)
	}
	r.Origin, r.Observe, r.RecordClock, r.Attempt = o, b.items[0].observe, false, ""
	return r, errors.Join(err, ctx.Err())
}
