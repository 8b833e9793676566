package processor

import (
	"crypto/sha256"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// Reason codes of INVALID records, in addition to those of package msgkey.
const (
	reasonScopeMalformed = "scope.malformed"
	reasonTooLarge       = topics.CodeRecordTooLarge
)

// decode builds the registrations of a batch. INVALID records pass through the same
// later steps as valid ones.
func (s *session) decode(b *batch) {
	began := time.Now()
	for i := range b.items {
		it := &b.items[i]
		s.decodeRecord(b, it, it.rec, it.reg.Origin)
		b.aliases = b.aliases || len(it.reg.Keys) > 1
	}
	b.decoded = time.Now()
	s.m.stage("decode", b.decoded.Sub(began))
}

func (s *session) decodeRecord(b *batch, it *item, rec *kgo.Record, o ledger.Origin) {
	d := decoder{s.cfg.Input, s.cfg.Keyer, s.cfg.MaxRecord}
	scope, err := s.scope(s.cfg.Input.Scope(rec))
	keyed := d.decode(it.reg, rec, o, s.tenantOf(rec.Topic), scope, err)
	it.observe, it.noPayload, it.previous = keyed.Observe, keyed.NoPayload, keyed.Previous
	if it.reg.Reason == "" {
		it.reg.Keys = b.key(keyed.Key, keyed.Aliases)
	}
}

// decoder holds the settings that decoding needs.
type decoder struct {
	input     topics.Input
	keyer     Keyer
	maxRecord int64
}

// decode fills in r except for its keys, which it returns. It sets a reason code
// if the record is INVALID. tenant is the tenant that the raw topic requires, or
// "" for any. scopeErr is the error from parsing the scope.
func (d *decoder) decode(r *ledger.Registration, rec *kgo.Record, o ledger.Origin, tenant string, scope scoped, scopeErr error) (keyed ledger.Keyed) {
	*r = ledger.Registration{
		Origin:        o,
		Account:       ledger.UnreadableScope,
		Bytes:         int64(len(rec.Value)),
		PayloadSHA256: sha256.Sum256(rec.Value), // a null value hashes as empty
		HashMode:      ledger.HashRaw,
		SourceService: d.input.SourceService(rec.Headers),
	}
	forged := scopeErr == nil && tenant != "" && scope.Tenant != tenant
	switch {
	case forged:
		// Attribute the record to the topic's tenant. A producer must not reach another
		// tenant's counts or dead letters by naming that tenant.
		r.Account = tenant + ":" + scope.Flow
	case scopeErr == nil:
		r.Account = scope.text
	}
	switch {
	case recordSize(rec) > d.maxRecord:
		r.Reason = reasonTooLarge
	case scopeErr != nil:
		r.Reason = reasonScopeMalformed
	case forged:
		r.Reason = topics.CodeTenantMismatch
		keyed.Observe = d.keyer.Observes(topics.Scope{Tenant: tenant, Flow: scope.Flow})
	default:
		keyed = d.keyer.Key(scope.Scope, rec.Value, func(name string, back int) ([]byte, bool) {
			return d.input.Nth(rec.Headers, name, back)
		})
		applyKeyed(r, &keyed, d.input, rec)
	}
	return keyed
}

// applyKeyed copies the result of key extraction into r, except for the keys.
func applyKeyed(r *ledger.Registration, keyed *ledger.Keyed, input topics.Input, rec *kgo.Record) {
	r.HashMode, r.CanonicalSHA256 = keyed.HashMode, keyed.CanonicalSHA256
	if r.Reason = keyed.Code; r.Reason == "" && keyed.Both {
		r.Both, r.Attempt = true, attemptOf(input, rec.Headers)
	}
}

// tenantOf is the tenant that records of a raw topic must have; "" for any.
func (s *session) tenantOf(raw string) string {
	if route := s.routes[raw]; route != nil {
		return route.Tenant
	}
	return ""
}

// scoped is a scope with its text.
type scoped struct {
	topics.Scope
	text string
}

// maxScopesKept bounds the scope cache, because producers choose the scopes.
const maxScopesKept = 4096

// scope parses a scope. Results are cached, because a batch has few distinct
// scopes.
func (s *session) scope(key []byte) (scoped, error) {
	if known, ok := s.scopes[string(key)]; ok { // does not allocate
		return known, nil
	}
	text := string(key)
	scope, err := topics.ParseScope(text)
	if err != nil {
		return scoped{}, err
	}
	if s.scopes == nil || len(s.scopes) >= maxScopesKept {
		s.scopes = make(map[string]scoped)
	}
	s.scopes[text] = scoped{scope, text}
	return s.scopes[text], nil
}

// recordSize returns the uncompressed size of key, value and headers.
func recordSize(rec *kgo.Record) int64 {
	n := len(rec.Key) + len(rec.Value)
	for i := range rec.Headers {
		n += len(rec.Headers[i].Key) + len(rec.Headers[i].Value)
	}
	return int64(n)
}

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
