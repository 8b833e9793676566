package actions

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// After `dedup topics separate`, a topic's earlier deliveries stay under its old fixed scope, although
// each record names its own. That one is the record's owner. A replay selects by either scope.

// selectsScope tests the scope that a record of a topic was delivered under, and that of its owner.
func (j *judge) selectsScope(topic, delivered, today string) bool {
	return j.sel.scope(delivered) || j.isOtherOwner(topic, delivered, today) && j.sel.scope(today)
}

// isOtherOwner reports whether the scope that today's rules give a record is its owner, and is not the
// delivered one. A fixed scope comes from the file, so it says nothing about earlier records.
func (j *judge) isOtherOwner(topic, delivered, today string) bool {
	if today == delivered || today == ledger.UnreadableScope {
		return false
	}
	_, fixed := j.cfg.Router.FixedScope(topic)
	return !fixed
}

// scopeToday returns the scope that today's rules take from a record in clean, or else the delivered one.
func (c *cleanSource) scopeToday(rec *kgo.Record, out *topics.Output) string {
	delivered := out.Scope.String()
	route, err := c.cfg.Router.Route(out.Origin.Topic)
	if err != nil || route.Fixed() {
		return delivered
	}
	named, err := topics.ParseScope(string(rec.Key))
	if route.NamesScope() && (err != nil || named == out.Scope) {
		return delivered
	}

	// Only the rules know whether the record key counts, or a header before it, or the topic's entry.
	today := c.cfg.Decoder(route.Raw)(c.asRaw(rec), ledger.Origin{Ingress: ledger.IngressKafka}).TenantFlow
	if today == ledger.UnreadableScope || route.NamesScope() && today != named.String() {
		return delivered
	}
	return today
}
