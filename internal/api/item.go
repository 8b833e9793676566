package api

import (
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/internal/rules"
	"dedupledger/internal/setting"
	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

// item is one question as it was read, before anything is known of it.
type item struct {
	scope, key string
	sha256     [32]byte
	window     time.Duration // 0: the flow's
	source     string
	attempt    string // "": none was given
	durability string // "": the flow's
	fresh      bool
}

const (
	maxSource  = 40
	maxAttempt = 200
)

// readItem reads the body of a call, or one item of a batch, at its place in the body.
func readItem(raw []byte, at string) (item, *object) {
	o := readObject(raw, at)
	it := item{}
	if o.members == nil {
		return it, o
	}
	o.known("scope", "key", "payloadSha256", "ttlSeconds", "sourceService", "attempt", "durability", "fresh")
	it.scope = o.scope()
	it.key = o.key()
	it.sha256 = o.sha256("payloadSha256")
	it.window = o.window("ttlSeconds")
	it.source = o.name("sourceService", client.CodeSourceService, maxSource)
	it.attempt = o.name("attempt", client.CodeAttempt, maxAttempt)
	it.durability, _ = o.text("durability")
	it.fresh = o.yes("fresh")
	return it, o
}

// required is a member that must be given; a missing one has the code of a wrong one.
func (o *object) required(member, code string) string {
	before := len(o.faults)
	text, given := o.text(member)
	if !given && len(o.faults) == before {
		o.fault(code, member, "is missing", nil)
	}
	return text
}

func (o *object) scope() string { return o.required("scope", client.CodeScopeMalformed) }

func (o *object) key() string {
	text := o.required("key", rules.KeyEmpty)
	switch _, code := msgkey.Explicit([]byte(text)); {
	case o.wrong("key") || code == "":
	case code == msgkey.HeaderKeyTooLong:
		o.keyFault(rules.KeyTooLong, text)
	default:
		o.keyFault(rules.KeyEmpty, text)
	}
	return text
}

func (o *object) keyFault(code, text string) {
	if code == rules.KeyTooLong {
		o.fault(code, "key", fmt.Sprintf("has %d bytes; at most %d", len(text), msgkey.MaxExplicit), nil)
		return
	}
	o.fault(code, "key", "is empty but for blanks", nil)
}

func (o *object) sha256(member string) (sum [32]byte) {
	before := len(o.faults)
	text := o.required(member, client.CodePayloadSHA256)
	if len(o.faults) > before {
		return sum
	}
	if len(text) != hex.EncodedLen(len(sum)) || strings.ToLower(text) != text {
		o.fault(client.CodePayloadSHA256, member, "write the SHA-256 of the raw bytes as 64 lower-case hex digits", shown(text))
		return sum
	}
	if _, err := hex.Decode(sum[:], []byte(text)); err != nil {
		o.fault(client.CodePayloadSHA256, member, "write the SHA-256 of the raw bytes as 64 lower-case hex digits", shown(text))
	}
	return sum
}

// window is a number of seconds. The flow's ttl_max is not known here; the longest of
// all flows is.
func (o *object) window(member string) time.Duration {
	written, given := o.whole(member)
	if !given {
		return 0
	}
	if written < 1 || written > int64(rules.MaxWindow/time.Second) {
		o.fault(client.CodeTTL, member, fmt.Sprintf("write 1 to %d", int64(rules.MaxWindow/time.Second)), written)
		return 0
	}
	return time.Duration(written) * time.Second
}

// name is an optional text that is stored and shown.
func (o *object) name(member, code string, most int) string {
	text, given := o.text(member)
	if !given {
		return ""
	}
	if err := printable(text, most); err != nil {
		o.fault(code, member, err.Error(), shown(text))
	}
	return text
}

// question is an item that may be asked.
type question struct {
	call  ledger.Call
	scope topics.Scope
	fresh bool
}

// ask makes a question of an item: whose scope it is, what the rules say, what is
// wrong with it. o has what was wrong with its members.
func (s *server) ask(c *auth.Client, it item, o *object) (question, *Problem) {
	scope, asked, problem := s.placed(c, it, o)
	if problem != nil {
		return question{}, problem
	}
	if it.window > asked.TTLMax {
		o.fault(client.CodeTTL, "ttlSeconds", fmt.Sprintf("write 1 to %d: ttl_max of the flow is %s",
			int64(asked.TTLMax/time.Second), setting.FormatDuration(asked.TTLMax)), int64(it.window/time.Second))
		return question{}, o.problem()
	}
	if d := it.durability; d != "" && d != rules.DurabilityStrict && d != asked.Durability {
		o.fault(client.CodeDurability, "durability", "write strict, or leave it out: the flow's is "+asked.Durability, shown(d))
		return question{}, o.problem()
	}
	if asked.Entry == rules.EntryKafka {
		return question{}, newProblem(ledger.CodeFedByKafka, scope.String()+": the rules say entry: kafka")
	}
	return s.question(c, it, scope, &asked), nil
}

// placed finds scope and key of what was read, and says all that is wrong with it.
func (s *server) placed(c *auth.Client, it item, o *object) (scope topics.Scope, asked rules.Asked, problem *Problem) {
	if o.members != nil && !o.wrong("scope") {
		scope, problem = s.scopeOf(c, it.scope, o.place("scope"))
		switch {
		case problem == nil:
		case problem.Code == client.CodeScopeForbidden:
			return scope, asked, problem // before anything else is said
		default:
			o.fault(problem.Code, "scope", problem.Errors[0].Message, problem.Errors[0].Value)
		}
	}
	if p := o.problem(); p != nil {
		return scope, asked, p
	}
	asked, problem = s.asked(scope, it.key, o)
	return scope, asked, problem
}

// wrong reports whether a fault of the member is noted already.
func (o *object) wrong(member string) bool {
	for _, f := range o.faults {
		if f.Location == o.place(member) {
			return true
		}
	}
	return false
}

// asked is what the rules say of the key, or what is wrong with it.
func (s *server) asked(scope topics.Scope, key string, o *object) (rules.Asked, *Problem) {
	asked, code := s.cfg.Rules.Ask(scope, key)
	switch code {
	case "":
		return asked, nil
	case rules.FlowUnknown:
		o.fault(code, "scope", "no rule speaks of this flow and builtin_rules is false", scope.String())
	default:
		o.keyFault(code, key)
	}
	return asked, o.problem()
}

// question fills in what the ledger takes. An attempt that the client did not name
// is made for this call, so that nobody can mean it again.
func (s *server) question(c *auth.Client, it item, scope topics.Scope, asked *rules.Asked) question {
	key := asked.Key
	if it.window > 0 {
		key.Window = it.window
	}
	call := ledger.Call{Named: it.attempt != "", Entry: asked.Entry, Shared: asked.Shared, Fresh: it.fresh, Claimed: asked.Claimed}
	call.Fast = asked.Durability == rules.DurabilityFast && it.durability != rules.DurabilityStrict
	attempt := it.attempt
	if !call.Named {
		attempt = uuid.NewString()
	}
	call.Registration = ledger.Registration{
		Origin:  ledger.Origin{Gate: ledger.GateAPI, Client: c.Name, Attempt: attempt},
		Account: scope.String(), Keys: []ledger.Key{key},
		PayloadSHA256: it.sha256, HashMode: ledger.HashRaw, SourceService: it.source,
	}
	return question{call: call, scope: scope, fresh: it.fresh}
}
