package decode

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// candidates are registrations that items may get in place of their own. This file collects
// them, and takeBest chooses among them.
type candidates struct {
	ledger  ledger.PayloadFinder
	current *decoder        // of the topic whose candidates are being collected
	lookups []ledger.Lookup // what the ledger must find
	of      []candidate     // parallel to lookups
	earlier decoder         // of addEarlier
}

// candidate is one other registration of a record, such as the one that replaced key rules would have
// made. If the ledger has a live row for it, the record may be a resend under that key.
type candidate struct {
	item *topics.Decoded

	// What the item gets if this candidate wins.
	reg       ledger.Registration
	observe   bool
	noPayload bool

	// As in the ledger.Keyed that it comes from.
	anyIssuer bool
	otherMode bool

	rank      rank
	own       bool // it has the keys that the item already has
	olderHash bool // it stands for the row of those keys, should an earlier key version have made it
}

// lookup returns a look-up of the candidate's keys.
func (c *candidate) lookup(by ledger.LookupKind) ledger.Lookup {
	l := ledger.Lookup{Registration: c.reg, By: by}
	if c.otherMode {
		l.Observed = c.reg.Document.Observed
	}
	return l
}

// rank says which of a record's live keys counts. The highest wins.
type rank int

const (
	byEnvelope rank = iota + 1 // ledger.Keyed.Fallback
	byDocument
	byPayload
	byTransfer // only the row that knows a file's transport ID can tell that it is a retry
	byAnswer
)

// addEarlier adds the registrations that replaced rules would have made of an item.
func (c *candidates) addEarlier(ctx context.Context, it *topics.Decoded, rules *EarlierRules) error {
	d := &c.earlier
	*d = decoder{route: it.Route, input: rules.Input, keyer: rules.Keyer, maxRecord: c.current.maxRecord, buffers: d.buffers}
	if rules.Avro {
		d.values = c.current.values
	}
	it.RulesChanged = true

	var r ledger.Registration
	var keyed ledger.Keyed
	if err := d.decode(ctx, &r, &keyed, it.Record, it.Registration.Origin); err != nil {
		return err
	}
	if !ofOtherTenant(&r, it.Registration) {
		if err := placeEarlier(ctx, it.Placer, rules.Keyer, &r, &keyed); err != nil {
			return err
		}
	}
	r.RecordTime = it.Registration.RecordTime
	r.Observe = it.Registration.Observe
	it.KeyGlobs = append(it.KeyGlobs, keyed.KeyGlobs...) // for the older rules

	wrong := rules.Wrong != nil && rules.Wrong(r.TenantFlow)
	holdsAnyPayload := findsAnyPayload(keyed.Previous)
	documentWithOneKey := len(keyed.Aliases) == 0 && isDocument(&r) && isDocument(it.Registration)

	// For such a document, rivalsOf asks about the payload once a row is found.
	payloadAskedLater := holdsAnyPayload && documentWithOneKey && !wrong
	if !payloadAskedLater {
		c.add(ctx, it, &r, &keyed, wrong)
	}
	if holdsAnyPayload {
		c.addAll(ctx, it, &r, keyed.Previous, rules.Input, wrong)
	}
	return nil
}

// placeEarlier moves the keys that replaced rules have made, which may have given the record another flow.
func placeEarlier(ctx context.Context, p *topics.Placer, keyer Keyer, r *ledger.Registration, keyed *ledger.Keyed) error {
	if p == nil || r.Reason != "" {
		return nil
	}
	own := ledger.Registration{TenantFlow: r.TenantFlow, Keys: []ledger.Key{keyed.Key}}
	err := p.Place(ctx, keyer, []topics.Decoded{{Registration: &own, Previous: keyed.Previous}})
	keyed.Key = own.Keys[0]
	return err
}

// addAll adds keyed and its chain of Previous, each as a variant of base.
func (c *candidates) addAll(
	ctx context.Context, it *topics.Decoded, base *ledger.Registration, keyed *ledger.Keyed, input topics.Input, wrong bool,
) {
	for ; keyed != nil; keyed = keyed.Previous {
		r := *base
		applyKeyed(&r, keyed, input, it.Record)
		c.add(ctx, it, &r, keyed, wrong)
	}
}

// add adds r, with the keys of keyed, as a candidate for an item. wrong says that an operator
// has declared the keys of those rules wrong.
//
// It skips a registration without a key, one that the item's own covers, and one of another
// tenant, whose rows must not hold back this tenant's record.
func (c *candidates) add(ctx context.Context, it *topics.Decoded, r *ledger.Registration, keyed *ledger.Keyed, wrong bool) {
	if r.Reason != "" || ofOtherTenant(r, it.Registration) {
		return
	}
	if covers(it.Registration.Keys, keyed) && samePreset(it.Registration, r) && !hadOtherTransportID(it.Registration, keyed) {
		c.addOlderPackage(it, r)
		return
	}

	if needsOwnKey(it.Registration, keyed) {
		it.Registration.FormerKeys = append(it.Registration.FormerKeys, keyed.Key)
		return
	}

	// Today's rules say what the file is, whichever row it meets.
	r.Document.Sender = cmp.Or(it.Registration.Document.Sender, r.Document.Sender)
	r.Document.Feed = it.Registration.Document.Feed

	r.Keys = appendKeys(nil, keyed.Key, keyed.Aliases)
	next := candidate{item: it, reg: *r, observe: keyed.Observe, noPayload: keyed.NoPayload}
	next.anyIssuer = keyed.By.AnyIssuer()
	next.otherMode = keyed.OtherMode

	// A record always meets the row of its own key, even if an earlier key version hashed it.
	isOwn := hasPrimaryKey(it.Registration.Keys, keyed.Key) || fallsBackTo(it.Previous, keyed.Key)
	if isOwn && olderHash(r, it.Registration) {
		next.olderHash = true
		next.observe = it.Observe
		next.otherMode = false
		wrong = false
	}

	sound := soundKeys(r.Keys, it.Registration.Keys, wrong)
	c.addSoundKeys(next, sound, keyed)

	// The other keys count only for identical bytes; see ChooseKeys.
	if len(sound) < len(r.Keys) && !keyed.By.AnyPayload() && c.keyedByValue(ctx, it) {
		identical := next.lookup(ledger.ByPayload)
		identical.HashMode = ledger.HashRaw
		c.addLookup(next, identical, byPayload)
	}
}

// addOlderPackage lets a package meet an equal one that was hashed before key version 7.
func (c *candidates) addOlderPackage(it *topics.Decoded, was *ledger.Registration) {
	if was.HashMode != it.Registration.HashMode || was.CanonicalSHA256 == it.Registration.CanonicalSHA256 {
		return
	}
	next := candidate{item: it, reg: *it.Registration, observe: it.Observe, noPayload: it.NoPayload}
	next.reg.CanonicalSHA256 = was.CanonicalSHA256

	byOlderHash := next.lookup(ledger.ByPayload) // equal bytes do not say which version has hashed the row
	byOlderHash.PayloadSHA256 = [32]byte{}
	c.addLookup(next, byOlderHash, byPayload)
}

// findsAnyPayload reports whether a look-up, which may be nil, finds a document's row whatever its payload.
func findsAnyPayload(lookup *ledger.Keyed) bool {
	if lookup == nil {
		return false
	}
	return lookup.By.AnyIssuer() || lookup.Fallback
}

// needsOwnKey reports whether an imported document keeps its key although the ledger may know its
// file. The import gives that key to the file's row, which would otherwise hold back no other copy.
func needsOwnKey(own *ledger.Registration, earlier *ledger.Keyed) bool {
	if own.Origin.Ingress != ledger.IngressImport || !isDocument(own) || hasKey(own.Keys, earlier.Key.Key) {
		return false
	}

	if docalias.IsFile(earlier.Key.Key) {
		return true
	}

	scheme, _, _ := strings.Cut(earlier.Key.Key, ":")
	byTransmission := slices.Contains([]string{msgkey.AS2, msgkey.AS4, msgkey.SBDH, msgkey.IDoc}, scheme)
	return byTransmission && !slices.ContainsFunc(earlier.Aliases, ledger.IsDocumentKey)
}

// fallsBackTo reports whether a record's look-ups have an IDoc's key in its own flow, where it was
// stored before the channels shared it.
func fallsBackTo(lookup *ledger.Keyed, key ledger.Key) bool {
	for ; lookup != nil; lookup = lookup.Previous {
		if lookup.Fallback && lookup.Key.Scope == key.Scope && lookup.Key.Key == key.Key {
			return strings.HasPrefix(key.Key, msgkey.IDoc+":")
		}
	}
	return false
}

// soundKeys returns those of a record's earlier keys whose row is evidence of a resend.
//
// A content key is sound only if the record still has it. Of wrong keys, only that of a channel's
// document is sound, if it has merely moved to the shared scope. All other keys are sound.
func soundKeys(earlier, current []ledger.Key, wrong bool) []ledger.Key {
	isSound := func(k ledger.Key) bool {
		unchanged := hasKey(current, k.Key)
		if wrong {
			return unchanged && namesDocument(k) && ledger.IsShared(current[0].Scope)
		}
		return unchanged || !strings.HasPrefix(k.Key, msgkey.Content+":")
	}
	return slices.DeleteFunc(slices.Clone(earlier), func(k ledger.Key) bool { return !isSound(k) })
}

// addSoundKeys adds the look-ups of a candidate's sound keys, ranked by what a match would show.
func (c *candidates) addSoundKeys(next candidate, sound []ledger.Key, keyed *ledger.Keyed) {
	if len(sound) == 0 {
		return
	}
	lookUp := func(keys []ledger.Key, by rank) {
		lookup := next.lookup(keyed.By)
		lookup.Keys = keys
		if by == byTransfer {
			lookup.By = ledger.ByTransfer
		}
		c.addLookup(next, lookup, by)
	}

	if keyed.By.AnyPayload() && docalias.IsFile(keyed.Key.Key) && keyed.Document.Envelope != "" {
		lookUp(sound, byTransfer)
	}

	switch {
	case next.item.Registration.Document.State && docalias.IsFile(keyed.Key.Key) && !keyed.Document.State:
		// Equal contents mean nothing for a state, so only its retry belongs to the row from before its type.
	case keyed.Fallback || keyed.By.AnyIssuer():
		for n, k := range sound {
			if keyed.By.AnyIssuer() && namesDocument(k) {
				lookUp(sound[:n+1], byDocument)
			} else if keyed.Fallback && !namesDocument(k) {
				lookUp(sound[:n+1], byEnvelope)
			}
		}
	case keyed.By.AnyPayload():
		lookUp(sound, byDocument)
	default:
		lookUp(sound, byPayload)
	}
}

// addLookup adds a candidate that counts with the given rank if the ledger finds lookup.
func (c *candidates) addLookup(next candidate, lookup ledger.Lookup, by rank) {
	next.rank = by
	c.of = append(c.of, next)
	c.lookups = append(c.lookups, lookup)
}

// keyedByValue reports whether the current rules find one of the item's keys without its
// headers and record key. A header that names the value's schema is part of the value.
func (c *candidates) keyedByValue(ctx context.Context, it *topics.Decoded) bool {
	scope, err := topics.ParseScope(it.Registration.TenantFlow)
	if err != nil {
		return false
	}

	schema := slices.DeleteFunc(slices.Clone(it.Record.Headers), func(h kgo.RecordHeader) bool {
		return h.Key != "__value_schema_id" && !strings.HasPrefix(h.Key, "apicurio.value.")
	})
	valueOnly := &kgo.Record{Topic: it.Record.Topic, Value: it.Record.Value, Headers: schema}
	keyed, err := c.current.key(ctx, valueOnly, scope, it.Route.Fixed())
	if err != nil || keyed.Code != "" {
		return false
	}

	found := appendKeys(nil, keyed.Key, keyed.Aliases)
	return slices.ContainsFunc(found, func(k ledger.Key) bool { return hasKey(it.Registration.Keys, k.Key) })
}

func namesDocument(k ledger.Key) bool { return ledger.IsDocumentKey(k.Key) || docalias.IsFile(k.Key) }

// isDocument reports whether a registration is of a document that is its own key, as under the preset.
func isDocument(r *ledger.Registration) bool { return r.Document.Kind != "" }

// ofOtherTenant reports whether r belongs to another tenant than own. It is false if own has no readable scope.
func ofOtherTenant(r, own *ledger.Registration) bool {
	return own.TenantFlow != ledger.UnreadableScope && ledger.Tenant(r.TenantFlow) != ledger.Tenant(own.TenantFlow)
}

func hasKey(keys []ledger.Key, key string) bool {
	return slices.ContainsFunc(keys, func(k ledger.Key) bool { return k.Key == key })
}

func hasPrimaryKey(keys []ledger.Key, key ledger.Key) bool {
	return len(keys) > 0 && keys[0].Scope == key.Scope && keys[0].Key == key.Key
}

// covers reports whether keys have the primary key of keyed, and all its aliases.
func covers(keys []ledger.Key, keyed *ledger.Keyed) bool {
	missing := func(alias string) bool { return !hasKey(keys, alias) }
	return hasPrimaryKey(keys, keyed.Key) && !slices.ContainsFunc(keyed.Aliases, missing)
}

// hadOtherTransportID reports whether a look-up is for the retry of a file whose transport ID is another today.
func hadOtherTransportID(own *ledger.Registration, lookup *ledger.Keyed) bool {
	return lookup.Fallback && docalias.IsFile(lookup.Key.Key) && lookup.Document.Envelope != own.Document.Envelope
}

// samePreset is false if preset: hub or its key version has changed how a record is hashed or judged.
func samePreset(a, b *ledger.Registration) bool {
	return a.Document.Kind == b.Document.Kind && docalias.PresetHash(a.HashMode) == docalias.PresetHash(b.HashMode)
}

// olderHash reports whether was is hashed as before key version 5, and otherwise keyed like is.
func olderHash(was, is *ledger.Registration) bool {
	hasNewestHash := docalias.PresetHash(is.HashMode) == msgkey.HashDocument
	return hasNewestHash && was.HashMode != is.HashMode && isDocument(was) == isDocument(is)
}
