package processor

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/docalias"
	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

// PayloadFinder looks up keys without registering them.
type PayloadFinder interface {
	// SamePayload returns the indexes of the registrations that have a live key with an
	// equal payload.
	SamePayload(ctx context.Context, regs []ledger.Registration) ([]int, error)
}

// RuleHistory is an optional part of Keyer. Without it, a change of key rules can make a
// resend NEW.
type RuleHistory interface {
	// EarlierRules returns the replaced rules whose keys may be live, newest first.
	EarlierRules() []topics.EarlierRules
	// LedgerScopeAt is LedgerScope under the rules that were active when a key was first seen.
	LedgerScopeAt(s topics.Scope, key string, firstSeen time.Time) string
}

// ledgerScopeOf returns the ledger scope of an output's key. It guesses for those of older releases.
func (e *env) ledgerScopeOf(o *topics.Output) string {
	if o.LedgerScope != "" {
		return o.LedgerScope
	}
	if history, ok := e.cfg.Keyer.(RuleHistory); ok {
		return history.LedgerScopeAt(o.Scope, o.Key, o.FirstSeenAt)
	}
	return e.cfg.Keyer.LedgerScope(o.Scope, o.Key)
}

// namespaceOf returns the value of topics.HeaderNamespace. A row in the flow's own scope needs
// none, unless the rules have changed, which can mislead ledgerScopeOf.
func (e *env) namespaceOf(it *item) string {
	scope := it.reg.Keys[0].Scope
	if scope == it.reg.Account && !it.rekeyed && !it.rulesChanged {
		return ""
	}
	_, namespace, _ := strings.Cut(scope, ":")
	return namespace
}

// keyChooser decides under which keys decoded records are registered. The filter, the API, the
// import and explain all use it.
type keyChooser struct {
	current *decoder
	routes  map[string]*topics.Route
	ledger  PayloadFinder // if nil, each record keeps its own keys
	// verify fails if PostgreSQL has lost the row of a key that is about to be looked up. It may be nil.
	verify func(context.Context, *batch) error
}

// choose gives a record its keys under replaced rules if one of them is live with
// the same payload. A resend is then SEEN, and a redelivered original still finds its own
// row. An alias would not do: it would also match the distinct documents that those rules
// confused. Keys with AnyPayload count whatever the payload is.
//
// A content key or a wrong key is no evidence of a resend, because distinct events can have
// the same payload. It counts only where the current key would agree: the bytes are identical,
// and that key comes from the value alone.
//
// The lookup needs no lock, because an activation fences the filters that make such keys.
// If the row ends before the registration, the record is NEW under its previous key, and
// its copies find that row in the same way.
func (k keyChooser) choose(ctx context.Context, items []item) error {
	for i := range items {
		it := &items[i]
		it.reg.RecordTime, it.reg.Observe = topics.RecordTime(it.rec), it.observe && it.reg.Reason != topics.CodeRecordTooLarge
	}
	if k.ledger == nil {
		return nil
	}
	c, err := k.candidates(ctx, items)
	if err != nil || len(c.of) == 0 {
		return err
	}
	if k.verify != nil {
		if err := k.verify(ctx, c.asBatch()); err != nil {
			return err
		}
	}
	return c.takeBest(ctx)
}

// candidates returns the other registrations that the items may get.
func (k keyChooser) candidates(ctx context.Context, items []item) (*candidates, error) {
	c := &candidates{keyChooser: k}
	for i := range items {
		it := &items[i]
		c.addAll(ctx, it, it.reg, it.previous, k.current.input, false)
	}
	history, ok := k.current.keyer.(RuleHistory)
	if !ok {
		return c, nil
	}
	for _, rules := range history.EarlierRules() {
		d := decoder{input: rules.Input, keyer: rules.Keyer, maxRecord: k.current.maxRecord}
		if rules.Avro {
			d.values = k.current.values
		}
		for i := range items {
			it := &items[i]
			if !rules.Differ(it.reg.Account) {
				continue
			}
			it.rulesChanged = true
			var r ledger.Registration
			keyed, err := d.decode(ctx, &r, it.rec, it.reg.Origin, k.routes[it.rec.Topic])
			if err != nil {
				return nil, err
			}
			wrong := rules.Wrong != nil && rules.Wrong(r.Account)
			r.RecordTime, r.Observe = it.reg.RecordTime, it.reg.Observe
			holds := keyed.Previous != nil && (keyed.Previous.AnyIssuer || keyed.Previous.Fallback)
			// For a document with one key, rivalsOf asks about the payload once a row is found.
			if !holds || wrong || len(keyed.Aliases) > 0 || r.Document.Kind == "" || it.reg.Document.Kind == "" {
				c.add(ctx, it, &r, &keyed, wrong)
			}
			if holds {
				c.addAll(ctx, it, &r, keyed.Previous, rules.Input, wrong)
			}
		}
	}
	return c, nil
}

// candidates are registrations that items may get in place of their own.
type candidates struct {
	keyChooser
	lookups []ledger.Registration // what must be live with the same payload
	of      []candidate           // parallel to lookups
}

type candidate struct {
	item               *item
	reg                ledger.Registration
	observe, noPayload bool
	rank               rank
	own                bool // it has the keys that the item already has
	olderHash          bool // it stands for the row of those keys, should an earlier key version have made it
}

// rank says which of a record's live keys counts.
type rank int

const (
	byEnvelope rank = iota + 1 // ledger.Keyed.Fallback
	byDocument
	byPayload
)

// takeBest gives each item its best candidate that is live. Among equals its own keys win, and then the newest rules.
func (c *candidates) takeBest(ctx context.Context) error {
	live, err := c.live(ctx)
	if err != nil {
		return err
	}
	rivals, err := c.rivalsOf(live).live(ctx)
	if err != nil {
		return err
	}
	best := map[*item]*candidate{}
	for _, of := range slices.Concat(live, rivals) {
		if other := best[of.item]; other == nil || of.rank > other.rank || of.rank == other.rank && (of.own || of.olderHash && !other.own) {
			best[of.item] = of
		}
	}
	for it, of := range best {
		if of.reg.Observe = of.observe; !of.own {
			*it.reg, it.observe, it.noPayload, it.rekeyed = of.reg, of.observe, of.noPayload, true
		}
	}
	return nil
}

// live returns the candidates that the ledger has, in their order.
func (c *candidates) live(ctx context.Context) (live []*candidate, err error) {
	if len(c.lookups) == 0 {
		return nil, nil
	}
	found, err := c.ledger.SamePayload(ctx, c.lookups)
	for _, i := range slices.Sorted(slices.Values(found)) {
		live = append(live, &c.of[i])
	}
	return live, err
}

// rivalsOf returns what may beat the live candidates: the records' own keys, and for a document
// with several rows the one that has its version.
//
//	an order passes on two flows, and its change on one of them
//	the flows become channels, and the change is resent
func (c *candidates) rivalsOf(live []*candidate) *candidates {
	rivals := &candidates{keyChooser: c.keyChooser}
	add := func(of candidate, by rank) {
		lookup, n := of.reg, slices.IndexFunc(of.reg.Keys, namesDocument)
		lookup.Keys, lookup.AnyPayload, lookup.AnyIssuer, of.rank = lookup.Keys[:max(n, 0)+1], by != byPayload, n >= 0, by
		rivals.lookups, rivals.of = append(rivals.lookups, lookup), append(rivals.of, of)
	}
	for _, of := range live {
		switch own := (candidate{item: of.item, reg: *of.item.reg, own: true}); {
		case of.rank == byEnvelope && !of.olderHash && len(own.reg.Keys) > 0:
			add(own, byEnvelope)
		case of.reg.AnyIssuer && own.reg.Document.Kind != "":
			add(own, byDocument)
			add(own, byPayload)
			add(*of, byPayload)
		}
	}
	return rivals
}

func namesDocument(k ledger.Key) bool { return ledger.IsDocumentKey(k.Key) }

// addAll adds keyed and those before it, as variants of a registration.
func (c *candidates) addAll(ctx context.Context, it *item, of *ledger.Registration, keyed *ledger.Keyed, input topics.Input, wrong bool) {
	for ; keyed != nil; keyed = keyed.Previous {
		r := *of
		applyKeyed(&r, keyed, input, it.rec)
		c.add(ctx, it, &r, keyed, wrong)
	}
}

// add skips a registration without a key, one that the item's own covers, and one of
// another tenant, whose rows must not hold back this tenant's record.
func (c *candidates) add(ctx context.Context, it *item, r *ledger.Registration, keyed *ledger.Keyed, wrong bool) {
	otherTenant := it.reg.Account != ledger.UnreadableScope && ledger.Tenant(r.Account) != ledger.Tenant(it.reg.Account)
	if r.Reason != "" || otherTenant || covers(it.reg.Keys, keyed) && samePreset(it.reg, r) {
		return
	}
	r.Keys = appendKeys(nil, keyed.Key, keyed.Aliases)
	of := candidate{item: it, observe: keyed.Observe, noPayload: keyed.NoPayload}
	if covers(it.reg.Keys, &ledger.Keyed{Key: keyed.Key}) && olderHash(r, it.reg) { // a record always meets its own row
		of.olderHash, of.observe, r.OtherMode, wrong = true, it.observe, false, false
	}
	lookUp := func(keys []ledger.Key, hashMode string, by rank) {
		lookup := *r
		lookup.Keys, lookup.HashMode, of.reg, of.rank = keys, hashMode, *r, by
		c.lookups, c.of = append(c.lookups, lookup), append(c.of, of)
	}
	sound := slices.DeleteFunc(slices.Clone(r.Keys), func(k ledger.Key) bool {
		unchanged := hasKey(it.reg.Keys, k.Key)
		if wrong { // a channel's document that has only moved keeps its row
			return !unchanged || !namesDocument(k) || !ledger.IsShared(it.reg.Keys[0].Scope)
		}
		return strings.HasPrefix(k.Key, msgkey.Content+":") && !unchanged
	})
	switch {
	case len(sound) == 0:
	case keyed.Fallback || keyed.AnyIssuer:
		for n, k := range sound {
			if keyed.AnyIssuer && namesDocument(k) {
				lookUp(sound[:n+1], r.HashMode, byDocument)
			} else if keyed.Fallback && !namesDocument(k) {
				lookUp(sound[:n+1], r.HashMode, byEnvelope)
			}
		}
	case keyed.AnyPayload:
		lookUp(sound, r.HashMode, byDocument)
	default:
		lookUp(sound, r.HashMode, byPayload)
	}
	if len(sound) < len(r.Keys) && !r.AnyPayload && c.keyedByValue(ctx, it) {
		lookUp(r.Keys, ledger.HashRaw, byPayload)
	}
}

// keyedByValue reports whether the current rules find one of the item's keys without its
// headers and record key. A header that names the value's schema is part of the value.
func (c *candidates) keyedByValue(ctx context.Context, it *item) bool {
	route := c.routes[it.rec.Topic]
	scope, err := c.current.scope(it.rec, route)
	if err != nil {
		return false
	}
	schema := slices.DeleteFunc(slices.Clone(it.rec.Headers), func(h kgo.RecordHeader) bool {
		return h.Key != "__value_schema_id" && !strings.HasPrefix(h.Key, "apicurio.value.")
	})
	keyed, err := c.current.key(ctx, &kgo.Record{Topic: it.rec.Topic, Value: it.rec.Value, Headers: schema}, scope.Scope, route.Fixed())
	return err == nil && keyed.Code == "" &&
		slices.ContainsFunc(appendKeys(nil, keyed.Key, keyed.Aliases), func(k ledger.Key) bool { return hasKey(it.reg.Keys, k.Key) })
}

func hasKey(keys []ledger.Key, key string) bool {
	return slices.ContainsFunc(keys, func(k ledger.Key) bool { return k.Key == key })
}

// covers reports whether keys have the primary key of keyed, and all its aliases.
func covers(keys []ledger.Key, keyed *ledger.Keyed) bool {
	if len(keys) == 0 || keys[0].Scope != keyed.Key.Scope || keys[0].Key != keyed.Key.Key {
		return false
	}
	return !slices.ContainsFunc(keyed.Aliases, func(alias string) bool { return !hasKey(keys, alias) })
}

// samePreset is false if preset: hub or its key version has changed how a record is hashed or judged.
func samePreset(a, b *ledger.Registration) bool {
	return a.Document.Kind == b.Document.Kind && docalias.PresetHash(a.HashMode) == docalias.PresetHash(b.HashMode)
}

// olderHash reports whether was is hashed as before key version 5, and otherwise keyed like is.
func olderHash(was, is *ledger.Registration) bool {
	return docalias.PresetHash(is.HashMode) == msgkey.HashDocument && was.HashMode != is.HashMode && (was.Document.Kind == "") == (is.Document.Kind == "")
}

// asBatch returns the candidates as items, for the cache lookup.
func (c *candidates) asBatch() *batch {
	items := make([]item, len(c.of))
	for i := range items {
		items[i] = item{part: c.of[i].item.part, reg: &c.lookups[i]}
	}
	return &batch{items: items}
}
