package processor

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// Again judges a record as the filter does, for those who ask why: it reads the record
// by the rules of now, and decides by what a row says. It registers nothing.
type Again struct {
	Router    *topics.Router
	Input     topics.Input
	Keyer     Keyer
	MaxRecord int64
}

// Registration is how a raw record asks to be registered. Account is
// ledger.UnreadableScope where nobody can tell whose it is.
func (a *Again) Registration(rec *kgo.Record, o ledger.Origin) ledger.Registration {
	d := decoder{input: a.Input, keyer: a.Keyer, maxRecord: a.MaxRecord}
	tenant := ""
	if route, err := a.Router.Route(rec.Topic); err == nil {
		tenant = route.Tenant
	}
	var r ledger.Registration
	text := string(a.Input.Scope(rec))
	scope, err := topics.ParseScope(text)
	keyed := d.decode(&r, rec, o, tenant, scoped{scope, text}, err)
	if r.Reason == "" {
		r.Keys = new(batch).key(keyed.Key, keyed.Aliases)
	}
	return r
}

// Decide is the verdict, given the row that one of the keys has, with its closed code.
func (a *Again) Decide(r *ledger.Registration, res *ledger.Result) (ledger.Verdict, string) {
	return decide(r, res)
}
