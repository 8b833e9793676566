package processor

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// Evaluator decodes and judges a record as the filter would under the current
// rules, without registering it. It backs `dedup explain`.
type Evaluator struct {
	Router    *topics.Router
	Input     topics.Input
	Keyer     Keyer
	MaxRecord int64
}

// Registration builds the registration for a raw record. Its Account is
// ledger.UnreadableScope if the scope cannot be parsed.
func (a *Evaluator) Registration(rec *kgo.Record, o ledger.Origin) ledger.Registration {
	return a.Decoder(rec.Topic)(rec, o)
}

// Decoder returns Registration for many records of one raw topic.
func (a *Evaluator) Decoder(topic string) func(*kgo.Record, ledger.Origin) ledger.Registration {
	tenant := ""
	if route, err := a.Router.Route(topic); err == nil {
		tenant = route.Tenant
	}
	return func(rec *kgo.Record, o ledger.Origin) ledger.Registration { return a.registration(rec, o, tenant) }
}

func (a *Evaluator) registration(rec *kgo.Record, o ledger.Origin, tenant string) ledger.Registration {
	d := decoder{input: a.Input, keyer: a.Keyer, maxRecord: a.MaxRecord}
	var r ledger.Registration
	text := string(a.Input.Scope(rec))
	scope, err := topics.ParseScope(text)
	keyed := d.decode(&r, rec, o, tenant, scoped{scope, text}, err)
	if r.Reason == "" {
		r.Keys = new(batch).key(keyed.Key, keyed.Aliases)
	}
	return r
}

// Decide returns the verdict and reason code, given the row that matched one of
// the keys.
func (a *Evaluator) Decide(r *ledger.Registration, res *ledger.Result) (ledger.Verdict, string) {
	return decide(r, res)
}
