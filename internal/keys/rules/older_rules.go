package rules

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// addOlder adds the look-ups of rows that other key rules have made. A hub whose rules have never changed has none.
func (k Keyer) addOlder(keyed *ledger.Keyed, read *reading, of topics.Scope, value []byte, header split.Lookup) {
	if keyed.Code != "" {
		k.linkRefusedBatch(keyed, of, value, header)
		return
	}
	if k.set.followsVersion3() {
		addFormer(keyed, read)
	}
	k.linkUnsplit(keyed, of, value, header)
	if k.set.active != nil && !k.set.narrowToResends(keyed, read.topic, of, value, header) {
		k.set.keepHolding(keyed, read, of, value, header)
		k.set.linkMailTransfer(keyed)
	}
}

// At returns a Keyer for the copies of a row that was first seen at a time. It uses the rules of that
// time, because today's may give the row's record another key, class or hash.
func (k Keyer) At(firstSeen time.Time) Keyer {
	k.firstSeen = firstSeen
	return k
}

// KeyAt is Key of At.
func (k Keyer) KeyAt(firstSeen time.Time, s topics.Scope, value []byte, header func(string, int) ([]byte, bool)) ledger.Keyed {
	return k.At(firstSeen).Key(s, value, header)
}

// keepHolding lets the rows of the replaced rules s go on as they did, whatever a record's payload. was is
// the record under those rules, and gets the further look-ups:
//
//	an order passes over AS2, and the hub moves to the preset
//	its change comes over SFTP, and joins the old row as a version
func (s *Set) keepHolding(was *ledger.Keyed, read *reading, of topics.Scope, value []byte, header split.Lookup) {
	then, _ := s.flowOf([]byte(of.String()))
	now, known := s.active.flowOf([]byte(of.String()))
	if !known {
		now = then
	}
	was.Document.Observed = now.observed
	was.OtherMode = ledger.IsShared(was.Key.Scope) && then.Observes() != now.Observes()

	var todaysKey string // empty unless both sets have the preset
	var todaysAliases []string
	readToday := reading{topic: read.topic, noHash: true}
	if s.preset.Hub {
		today := s.active.keyRecord(&readToday, of, value, header)
		was.Observe = today.Observe // s has the mode of its own time
		was.Previous = nil
		if docalias.IsFile(was.Key.Key) {
			was.Document.Kind = fileKind(&today)
		}
		if s.active.preset.Hub {
			todaysKey = today.Key.Key
			todaysAliases = today.Aliases
		}
	}
	replaced := func(key string) bool { return todaysKey != "" && todaysKey != key }

	reclassed := replaced(was.Key.Key) && docalias.Is(was.Key.Key) && !sameClasses(then, now, cmp.Or(read.envelope, was.Key.Key))
	if reclassed && !readToday.knownByNumber() {
		return // the type has become once or state, because its number did not tell its documents apart
	}

	presetChanged := s.preset.Hub != s.active.preset.Hub
	sameKeyInNewVersion := s.version != s.active.version && todaysKey == was.Key.Key
	hashedByVersion := read.idoc || NamesBatch(todaysKey)
	onlyHashChanged := sameKeyInNewVersion && hashedByVersion
	readsMore := s.version != s.active.version || s.preset.AllFormats() != s.active.preset.AllFormats()
	wasKeyedByID := read.idoc || isTransportID(was.Key.Key)
	lostItsID := readsMore && wasKeyedByID && replaced(was.Key.Key)
	isLostBody := func(alias string) bool { // as when a type is changed
		isGone := todaysKey != "" && !slices.Contains(todaysAliases, alias)
		isLost := replaced(was.Key.Key) || isGone
		return isBody(alias) && isLost
	}
	lostItsBody := hasDocumentKey(was) && slices.ContainsFunc(was.Aliases, isLostBody)
	if presetChanged || onlyHashChanged || lostItsBody || lostItsID {
		lookFirst(was, asFallback(*was))
	}

	if !hasDocumentKey(was) && !docalias.IsFile(was.Key.Key) {
		return
	}
	for _, lookup := range slices.Backward(s.documentLookups(was, of, now.Observes(), value, header)) {
		if replaced(lookup.Key.Key) { // the old key may have joined different documents
			lookup.OnDrift = ledger.DriftReview
		}
		lookFirst(was, lookup)
	}
}

// knownByNumber reports whether a document has the class money or versions.
func (r *reading) knownByNumber() bool {
	key, _ := docalias.Parse(r.identity)
	return r.money || key.Function == docalias.AnyVersion
}

// sameClasses reports whether two flows sort the document types of a record's partner into the same classes.
func sameClasses(a, b *Flow, key string) bool {
	return slices.Equal(a.Decide(key).Classes, b.Decide(key).Classes)
}

// fileKind returns what an equal file means by a record's current keys. A type that has become a
// state must not be held in silence by its old row.
func fileKind(today *ledger.Keyed) string {
	if today.Document.Kind == docalias.OnceFile || ledger.IsDocumentKey(today.Key.Key) {
		return docalias.OnceFile
	}
	return docalias.UnknownFile
}

func hasDocumentKey(k *ledger.Keyed) bool {
	return ledger.IsDocumentKey(k.Key.Key) || slices.ContainsFunc(k.Aliases, ledger.IsDocumentKey)
}

// documentLookups returns one look-up for each row that s may have given a document, on any flow that
// shares it now. observes says whether the record's flow is in observe mode today.
func (s *Set) documentLookups(
	was *ledger.Keyed, of topics.Scope, observes bool, value []byte, header split.Lookup,
) []*ledger.Keyed {
	lookups := rowLookups{observes: observes}
	flows := s.sharing(s.active, of)
	own := flows[0]

	for i, flow := range flows {
		keyed := was
		madeOtherKeys := flow.options != own.options || flow.ownKeys != own.ownKeys
		if s.preset.Hub && madeOtherKeys {
			channel := topics.Scope{Tenant: of.Tenant, Flow: strings.TrimPrefix(flow.scope, of.Tenant+":")}
			keyed = treatedLike(was, s.key(channel, value, header))
		}

		scope := was.Key.Scope
		if i > 0 {
			scope = flow.LedgerScopeOf(keyed.Key.Key)
		}
		lookups.add(keyed, scope, flow.Observes())

		if flow.Observes() && ledger.IsShared(scope) { // as in linkObserved
			lookups.add(keyed, ledger.SharedScope(scope), false)
			if !s.observedShared {
				lookups.add(keyed, flow.space, true)
			}
		}
	}
	return lookups.sorted()
}

// treatedLike returns the key and hash that another channel gives a record, with the settings of its own flow.
func treatedLike(own *ledger.Keyed, other ledger.Keyed) *ledger.Keyed {
	other.Aliases = nil
	other.Both = true
	other.Observe = own.Observe
	other.OnDrift = own.OnDrift
	other.NoPayload = own.NoPayload
	other.Document.Observed = own.Document.Observed
	return &other
}

// rowLookups collects the look-ups of one document, one for each ledger scope and key.
type rowLookups struct {
	observes bool // the record's flow is in observe mode today
	all      []*ledger.Keyed
}

// add adds a look-up in a ledger scope, unless it is there. observed says whether observe mode made that row.
func (r *rowLookups) add(keyed *ledger.Keyed, scope string, observed bool) {
	same := func(l *ledger.Keyed) bool { return l.Key.Scope == scope && l.Key.Key == keyed.Key.Key }
	if slices.ContainsFunc(r.all, same) {
		return
	}

	lookup := byDocument(*keyed, scope)
	lookup.OtherMode = observed != r.observes
	r.all = append(r.all, lookup)
}

// sorted returns the look-ups in an order that is the same on every channel. If channels preferred
// different rows, two copies in one batch would each be a new version.
func (r *rowLookups) sorted() []*ledger.Keyed {
	slices.SortFunc(r.all, func(a, b *ledger.Keyed) int {
		return cmp.Or(cmp.Compare(a.Key.Scope, b.Key.Scope), cmp.Compare(a.Key.Key, b.Key.Key))
	})
	return r.all
}

// sharing returns a flow, and then the channels with which it shares documents now, as s had them.
func (s *Set) sharing(active *Set, of topics.Scope) []*Flow {
	first, _ := s.flowOf([]byte(of.String()))
	flows := []*Flow{first}

	own, known := active.flowOf([]byte(of.String()))
	if !known {
		return flows
	}

	for _, name := range active.preset.Channels {
		if name == of.Flow {
			continue
		}
		channel := []byte(of.Tenant + ":" + name)
		now, exists := active.flowOf(channel)
		then, existed := s.flowOf(channel)
		if exists && existed && sharesDocuments(now, own) {
			flows = append(flows, then)
		}
	}
	return flows
}

// sharesDocuments reports whether two flows of a tenant keep their documents together. Observed
// and filtered channels do, although their ledger scopes differ.
func sharesDocuments(a, b *Flow) bool {
	bothChannels := ledger.IsShared(a.documents) && ledger.IsShared(b.documents)
	return bothChannels || a.documents == b.documents
}
