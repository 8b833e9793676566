package api

import (
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// item is a parsed client.CheckRequest, before the rules are applied.
type item struct {
	scope, key string
	sha256     [32]byte
	window     time.Duration // 0: flow default
	source     string
	attempt    string // optional
	durability string // "": flow default
	fresh      bool
}

const (
	maxSource  = 40
	maxAttempt = 200
)

func (o *object) item() (it item) {
	if o.members == nil {
		return it
	}
	o.allowOnly("scope", "key", "payloadSha256", "ttlSeconds", "sourceService", "attempt", "durability", "fresh")
	it.scope = o.scope()
	it.key = o.key()
	it.sha256 = o.sha256("payloadSha256")
	it.window = o.window("ttlSeconds")
	it.source = o.name("sourceService", client.CodeSourceService, maxSource)
	it.attempt = o.name("attempt", client.CodeAttempt, maxAttempt)
	it.durability, _ = o.text("durability")
	it.durability = strings.ToLower(it.durability)
	it.fresh = o.boolean("fresh")
	return it
}

// required reads a mandatory string and reports code if it is missing.
func (o *object) required(member, code string) string {
	before := len(o.fieldErrors)
	text, given := o.text(member)
	if !given && len(o.fieldErrors) == before {
		o.addError(code, member, "is missing", nil)
	}
	return text
}

func (o *object) scope() string { return o.required("scope", client.CodeScopeMalformed) }

func (o *object) key() string {
	text := o.required("key", rules.KeyEmpty)
	switch _, code := msgkey.Explicit([]byte(text)); {
	case o.hasError("key") || code == "":
	case code == msgkey.HeaderKeyTooLong:
		o.addKeyError(rules.KeyTooLong, text)
	default:
		o.addKeyError(rules.KeyEmpty, text)
	}
	return text
}

func (o *object) addKeyError(code, text string) {
	if code == rules.KeyTooLong {
		o.addError(code, "key", fmt.Sprintf("has %d bytes; at most %d", len(text), msgkey.MaxExplicit), nil)
		return
	}
	o.addError(code, "key", "must not be blank", nil)
}

func (o *object) sha256(member string) (sum [32]byte) {
	before := len(o.fieldErrors)
	text := o.required(member, client.CodePayloadSHA256)
	if len(o.fieldErrors) > before {
		return sum
	}
	if len(text) != hex.EncodedLen(len(sum)) {
		o.addError(client.CodePayloadSHA256, member, "must be the SHA-256 of the raw bytes as 64 hex digits", excerpt(text))
		return sum
	}
	if _, err := hex.Decode(sum[:], []byte(text)); err != nil {
		o.addError(client.CodePayloadSHA256, member, "must be the SHA-256 of the raw bytes as 64 hex digits", excerpt(text))
	}
	return sum
}

// window reads seconds up to the global maximum. The flow's ttl_max is checked later.
func (o *object) window(member string) time.Duration {
	written, given := o.integer(member)
	if !given {
		return 0
	}
	if written < 1 || written > int64(rules.MaxWindow/time.Second) {
		o.addError(client.CodeTTL, member, fmt.Sprintf("must be 1 to %d", int64(rules.MaxWindow/time.Second)), written)
		return 0
	}
	return time.Duration(written) * time.Second
}

// name reads an optional printable string.
func (o *object) name(member, code string, limit int) string {
	text, given := o.text(member)
	if !given {
		return ""
	}
	if err := printable(text, limit); err != nil {
		o.addError(code, member, err.Error(), excerpt(text))
	}
	return text
}

// request is a validated item, ready for the ledger.
type request struct {
	call  ledger.Request
	scope topics.Scope
	fresh bool
}

// buildRequest validates an item against the client and the rules. o holds its parse errors.
func (s *server) buildRequest(c *auth.Client, it item, o *object) (request, *Problem) {
	scope, resolved, problem := s.resolveItem(c, it, o)
	if problem != nil {
		return request{}, problem
	}
	if it.window > resolved.TTLMax {
		o.addError(client.CodeTTL, "ttlSeconds", fmt.Sprintf("must be 1 to %d: the flow's ttl_max is %s",
			int64(resolved.TTLMax/time.Second), setting.FormatDuration(resolved.TTLMax)), int64(it.window/time.Second))
		return request{}, o.problem()
	}
	if d := it.durability; d != "" && d != rules.DurabilityStrict && d != resolved.Durability {
		o.addError(client.CodeDurability, "durability", "must be strict or omitted: the flow's durability is "+resolved.Durability, excerpt(d))
		return request{}, o.problem()
	}
	if resolved.Entry == rules.EntryKafka {
		return request{}, newProblem(ledger.CodeFedByKafka, scope.String()+": the flow is configured with entry: kafka")
	}
	return s.newRequest(c, it, scope, &resolved), nil
}

// resolveItem resolves the item's scope and key, or reports all its errors.
func (s *server) resolveItem(c *auth.Client, it item, o *object) (scope topics.Scope, resolved rules.Asked, problem *Problem) {
	if o.members != nil && !o.hasError("scope") {
		scope, problem = s.scopeOf(c, it.scope, o.location("scope"))
		switch {
		case problem == nil:
		case problem.Code == client.CodeScopeForbidden:
			return scope, resolved, problem // reveal nothing else about another tenant
		default:
			o.addError(problem.Code, "scope", problem.Errors[0].Message, problem.Errors[0].Value)
		}
	}
	if p := o.problem(); p != nil {
		return scope, resolved, p
	}
	resolved, problem = s.resolveKey(scope, it.key, o)
	return scope, resolved, problem
}

// hasError reports whether the member already has an error.
func (o *object) hasError(member string) bool {
	for _, f := range o.fieldErrors {
		if f.Location == o.location(member) {
			return true
		}
	}
	return false
}

// resolveKey applies the flow's rules to a key.
func (s *server) resolveKey(scope topics.Scope, key string, o *object) (rules.Asked, *Problem) {
	resolved, code := s.cfg.Rules.Ask(scope, key)
	switch code {
	case "":
		return resolved, nil
	case rules.FlowUnknown:
		o.addError(code, "scope", "no rule matches this flow and builtin_rules is false", scope.String())
	default:
		o.addKeyError(code, key)
	}
	return resolved, o.problem()
}

// newRequest builds the ledger request. A missing attempt gets a random one that no retry can
// match.
func (s *server) newRequest(c *auth.Client, it item, scope topics.Scope, resolved *rules.Asked) request {
	key := resolved.Key
	if it.window > 0 {
		key.Window = it.window
	}
	call := ledger.Request{Named: it.attempt != "", AllowedIngress: resolved.Entry, Shared: resolved.Shared, Fresh: it.fresh, Reserved: resolved.Claimed}
	call.Fast = resolved.Durability == rules.DurabilityFast && it.durability != rules.DurabilityStrict
	attempt := it.attempt
	if !call.Named {
		attempt = uuid.NewString()
	}
	call.Registration = ledger.Registration{
		Origin:     ledger.Origin{Ingress: ledger.IngressAPI, Client: c.Name, Attempt: attempt},
		TenantFlow: scope.String(), Keys: []ledger.Key{key},
		PayloadSHA256: it.sha256, HashMode: ledger.HashRaw, SourceService: it.source, OnDrift: resolved.OnDrift,
	}
	return request{call: call, scope: scope, fresh: it.fresh}
}
