package decode

import (
	"cmp"
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// reading is a record's scope, and what was read of its value to find that.
type reading struct {
	scoped
	code          string // why the record has no scope
	written       string // see ledger.Registration.TenantName
	onlyTombstone bool   // it has no tenant, so the scope counts only if it is a tombstone

	// Both are set only if the tenant is in the value. The keyer then reuses the scan.
	value   readValue
	message *msgkey.Message
}

// valueMessages keep their buffers between records.
var valueMessages = sync.Pool{New: func() any { return &msgkey.Message{} }}

// end must be called once the record is decoded.
func (r *reading) end() {
	if r.message != nil {
		r.message.Reset(nil, nil) // the pool must not keep a payload alive
		valueMessages.Put(r.message)
	}
}

// readScope fills the empty r. An error is a *topics.SchemaError.
func (d *decoder) readScope(ctx context.Context, r *reading, rec *kgo.Record, route *topics.Route) (err error) {
	if route.Fixed() || route.NamesScope() {
		r.scoped, err = d.scope(rec, route)
		if err != nil {
			r.code = topics.CodeScopeMalformed
		}
		return nil
	}

	if route.TenantFrom.InValue() {
		r.value, err = d.value(ctx, rec, topics.Scope{}, true)
		if err != nil {
			return err
		}
		r.message = valueMessages.Get().(*msgkey.Message)
		r.message.Reset(r.value.bytes, d.headersOf(rec))
	}

	switch tenant, code := d.tenant.of(route, rec, r.message); {
	case len(tenant) > 0:
		r.scoped = scopeOfTenant(tenant, route.Flow)
		if r.Tenant[0] == '_' && len(tenant) <= ledger.MaxTenantName {
			r.written = string(tenant)
		}
	case rec.Value == nil: // a tombstone must reach its consumers, or the row that it deletes stays
		r.scoped = scopeOfTenant([]byte(cmp.Or(route.Tenant, topics.DefaultTenant)), route.Flow)
		r.onlyTombstone = true
	case code == msgkey.JSONNotJSON, code == msgkey.JSONDuplicateMember:
		r.code = cmp.Or(r.value.code, string(code))
	default:
		r.code = topics.CodeTenantMissing
	}
	return nil
}

// TenantOf returns a record's tenant as it is written, or nothing. It serves a route with TenantFrom
// that is not fixed, and does not decode Avro.
func TenantOf(route *topics.Route, rec *kgo.Record) []byte {
	var pointer tenantPointer
	tenant, _ := pointer.of(route, rec, &msgkey.Message{Value: rec.Value})
	return tenant
}

// tenantPointer is a compiled topics.TenantSource.
type tenantPointer struct {
	source topics.TenantSource
	at     msgkey.Pointer
}

// of is TenantOf. value is needed only if the tenant is in it; the code then says why it is not.
func (p *tenantPointer) of(route *topics.Route, rec *kgo.Record, value *msgkey.Message) ([]byte, msgkey.Code) {
	if name, inHeader := route.TenantFrom.Header(); inHeader {
		tenant, _ := topics.LastExact(rec.Headers, name)
		return tenant, ""
	}
	if !route.TenantFrom.InValue() {
		return rec.Key, ""
	}

	if p.source != route.TenantFrom {
		p.source = route.TenantFrom
		p.at, _ = msgkey.ParsePointer(string(p.source)) // the router has checked it
	}
	return value.Field(p.at)
}

// scopeOfTenant needs no cache, because it allocates once.
func scopeOfTenant(value []byte, flow string) scoped {
	var stack [96]byte
	tenant := topics.AppendTenantName(stack[:0], value)
	text := string(append(append(tenant, ':'), flow...))
	return scoped{topics.Scope{Tenant: text[:len(tenant)], Flow: flow}, text}
}

// scoped is a scope with its text.
type scoped struct {
	topics.Scope
	text string
}

// maxScopesKept bounds the scope cache, because producers choose the scopes.
const maxScopesKept = 4096

// scope returns a fixed scope, or the one that a record names. Results are cached, because a batch
// has few distinct scopes.
func (d *decoder) scope(rec *kgo.Record, route *topics.Route) (scoped, error) {
	if route.Fixed() {
		if d.fixed.Scope != route.Scope {
			d.fixed = scoped{route.Scope, route.Scope.String()}
		}
		return d.fixed, nil
	}
	key := d.input.Scope(rec)
	if known, ok := d.scopes[string(key)]; ok { // does not allocate
		return known, nil
	}
	text := string(key)
	scope, err := topics.ParseScope(text)
	if err != nil {
		return scoped{}, err
	}
	if d.scopes == nil || len(d.scopes) >= maxScopesKept {
		d.scopes = make(map[string]scoped)
	}
	d.scopes[text] = scoped{scope, text}
	return d.scopes[text], nil
}
