package decode

import (
	"context"
	"crypto/sha256"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/changes"
	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// decoder turns the records of one raw topic into registrations. It is not safe for concurrent use.
type decoder struct {
	route     *topics.Route
	input     topics.Input
	keyer     Keyer        // of the route's topic
	values    ValueDecoder // may be nil
	maxRecord int64
	patience  time.Duration // limits the wait for a schema; 0 leaves that to the context

	nameHeaders []string // as the producers spell them; set on first use
	buffers
}

// buffers are what a decoder keeps between records. They depend on no rules.
type buffers struct {
	scopes map[string]scoped // parsed scopes by their text
	fixed  scoped            // the last fixed scope
	tenant tenantPointer     // the last one
	json   []byte            // the last decoded value
	ended  context.Context   //nolint:containedctx // see impatient
}

func (e *Evaluator) newDecoder(route *topics.Route) decoder {
	return decoder{route: route, input: e.Input, keyer: e.keyerOf(route), values: e.Values, maxRecord: e.MaxRecord}
}

var decoders = sync.Pool{New: func() any { return &decoder{} }}

// decoderOf is newDecoder with used buffers. The caller releases it.
func (e *Evaluator) decoderOf(route *topics.Route) *decoder {
	d := decoders.Get().(*decoder)
	used := d.buffers
	*d = e.newDecoder(route)
	d.buffers = used
	return d
}

func (d *decoder) release() { decoders.Put(d) }

// keyerOf returns the Keyer of a raw topic's records. If the topic has a fixed scope that does not come
// from its entry, its flow says where the ID is, even if its name looks like the mirror of a listed topic.
func (e *Evaluator) keyerOf(route *topics.Route) Keyer {
	if route.Raw == "" {
		return e.Keyer
	}

	keyer := e.Keyer.ForTopic(route.Raw)
	if route.Fixed() && !keyer.HasTenant() {
		return e.Keyer
	}
	return keyer
}

// decodeRecord gives a record its own keys. They reuse the memory of its registration's keys.
func (d *decoder) decodeRecord(ctx context.Context, it *topics.Decoded) error {
	r := it.Registration
	room := r.Keys[:0]

	var keyed ledger.Keyed
	err := d.decode(ctx, r, &keyed, it.Record, r.Origin)
	*it = topics.Decoded{
		Record: it.Record, Registration: r, Route: d.route, Observe: keyed.Observe, NoPayload: keyed.NoPayload,
		Previous: keyed.Previous, IfAnswered: keyed.IfAnswered, KeyGlobs: keyed.KeyGlobs,
	}
	if err == nil && r.Reason == "" {
		r.Keys = appendKeys(room, keyed.Key, keyed.Aliases)
	}
	return err
}

// decode fills in r except for its keys, which go to the empty keyed. It sets a reason code
// if the record is INVALID or a tombstone. An error is a *topics.SchemaError. Both structs are large,
// so they are filled in place.
func (d *decoder) decode(ctx context.Context, r *ledger.Registration, keyed *ledger.Keyed, rec *kgo.Record, o ledger.Origin) (err error) {
	route := d.route
	*r = ledger.Registration{}
	r.Origin = o
	r.TenantFlow = ledger.UnreadableScope
	r.Bytes = int64(len(rec.Value))
	r.PayloadSHA256 = sha256.Sum256(rec.Value) // a null value hashes as empty
	r.HashMode = ledger.HashRaw
	r.SourceService = d.input.SourceService(rec.Headers)
	r.Document.Name = d.sourceName(rec)

	var scope reading
	defer scope.end()
	if err := d.readScope(ctx, &scope, rec, route); err != nil {
		return err
	}
	tenant := route.Tenant
	forged := scope.code == "" && tenant != "" && scope.Tenant != tenant
	switch {
	case forged:
		// Attribute the record to the topic's tenant. A producer must not reach another
		// tenant's counts or dead letters by naming that tenant.
		r.TenantFlow = tenant + ":" + scope.Flow
	case scope.code == "":
		r.TenantFlow = scope.text
		r.TenantName = scope.written
	}
	switch {
	case topics.RecordSize(rec) > d.maxRecord:
		r.Reason = topics.CodeRecordTooLarge
	case scope.code != "":
		r.Reason = scope.code
	case forged:
		r.Reason = topics.CodeTenantMismatch
		keyed.Observe = d.keyer.Observes(topics.Scope{Tenant: tenant, Flow: scope.Flow})
	case topics.UnsentCode(rec) != "": // never observed, because it is only a notice
		r.Reason = topics.UnsentCode(rec)
	default:
		err = d.keyInto(ctx, keyed, rec, &scope, !route.NamesScope())
		switch {
		case rec.Value == nil && !route.NamesScope() && isTombstone(keyed):
			*keyed = ledger.Keyed{Code: ledger.ReasonTombstone, HashMode: ledger.HashRaw}
		case scope.onlyTombstone:
			*keyed = ledger.Keyed{Code: topics.CodeTenantMissing, HashMode: ledger.HashRaw}
			r.TenantFlow = ledger.UnreadableScope
		case keyed.Unkeyed && keyed.Code == ledger.ReasonHeldTombstone:
			keyed.Key.Key = changes.LoneKey(o) // until changes.Stream finds its delete
			keyed.Code = ""
		case keyed.Unkeyed:
			keyed.Key.Key = ledger.UnkeyedKey(o)
			keyed.Code = ""
		}
		applyKeyed(r, keyed, d.input, rec)
		r.Facts = keyed.Facts
	}
	if r.Document.Sender == "" {
		r.Document.Sender = namedSender(d.input, rec, keyed.Key.Key)
	}
	return err
}

// isTombstone reports whether a null value deletes its record key and passes. With a key in
// its headers it is an event without data, such as a binary CloudEvent.
func isTombstone(keyed *ledger.Keyed) bool {
	if keyed.Code != "" {
		return keyed.Code != ledger.ReasonHeldTombstone
	}
	return strings.HasPrefix(keyed.Key.Key, msgkey.RecordKey+":")
}

// applyKeyed copies the result of key extraction into r, except for the keys.
func applyKeyed(r *ledger.Registration, keyed *ledger.Keyed, input topics.Input, rec *kgo.Record) {
	r.Reason = keyed.Code
	r.HashMode = keyed.HashMode
	r.CanonicalSHA256 = keyed.CanonicalSHA256
	r.HashRevised = keyed.HashRevised
	r.InsertedRow = keyed.InsertedRow
	r.LogPosition = keyed.LogPosition
	r.SharedPosition = keyed.SharedPosition
	r.OnDrift = keyed.OnDrift
	r.RecordClock = keyed.RecordClock

	name := withAttachments(keyed.Document.Name, r.Document.Name)
	r.Document = keyed.Document
	r.Document.File = fileOf(rec)
	r.Document.Name = name

	if r.Reason == "" { // a document can come through the API whatever entry says
		r.Both = keyed.Both
		r.Attempt = attemptOf(input, rec.Headers)
	}
}

// appendKeys appends a primary key and up to ledger.MaxAliases distinct aliases to an empty slice.
func appendKeys(keys []ledger.Key, k ledger.Key, aliases []string) []ledger.Key {
	keys = append(keys, k)
	for _, alias := range aliases {
		if len(keys) > ledger.MaxAliases {
			break
		}
		if !slices.ContainsFunc(keys, func(known ledger.Key) bool { return known.Key == alias }) {
			keys = append(keys, ledger.Key{Scope: k.Scope, Key: alias, Window: k.Window})
		}
	}
	return slices.Clip(keys)
}
