package intake

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/feed"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Ledger is what the stage reads of the ledger. It writes nothing there.
type Ledger interface {
	ledger.LiveReader
	SamePayload(ctx context.Context, lookups []ledger.Lookup) ([]int, error)
}

// Planner decides which files are split. It is safe for concurrent use.
type Planner struct {
	Router    *topics.Router
	Input     topics.Input
	Rules     *rules.Set
	MaxRecord int64
	Ledger    Ledger

	behindSince atomic.Int64 // in Unix nanoseconds; 0 while the ledger answers
}

// Plan decides on one record, whose topic and partition are those of its parts. origin is the
// address that they name.
func (p *Planner) Plan(ctx context.Context, rec *kgo.Record, origin string) (*File, error) {
	route, err := p.Router.Route(rec.Topic)
	if err != nil {
		return nil, err
	}
	f := p.read(rec, origin, route)
	f.parent, _ = split.PositionOf(f.lookup(p.Input))
	if f.partition = rec.Partition; f.needsLedger() {
		err = p.consult(ctx, []*File{f})
	}
	f.asSent = f.result == resultSingle || f.result == resultFlow
	return f, err
}

// read leaves a record whole if the filter will refuse its size or scope, so that it becomes one
// dead letter.
func (p *Planner) read(rec *kgo.Record, origin string, route *topics.Route) *File {
	f := &File{in: rec, input: p.Input, origin: origin, route: route, scope: route.Scope, result: resultFlow}
	if route.TenantFrom != "" { // its entry keys each record as a whole
		return f
	}
	if !route.Fixed() {
		var err error
		if f.scope, err = topics.ParseScope(string(p.Input.Scope(rec))); err != nil {
			return f
		}
	}
	if route.Tenant != "" && f.scope.Tenant != route.Tenant {
		f.scope.Tenant = route.Tenant
		return f
	}
	flow, known := p.Rules.Flow(f.scope.String())
	if !known || !flow.Splits() {
		return f
	}

	cut := flow.Cut(rec.Value, f.lookup(p.Input))
	f.batch = cut.Batch
	f.result = resultSplit
	f.unpacked = cut.Unpacked
	f.isPackage = cut.Package
	f.twoForms = cut.TwoForms
	f.held = cut.Held
	if cut.Package {
		f.packageID = cmp.Or(as4ID(rec.Value, f.lookup(p.Input)), mailID(rec.Value, flow.Reader().Version()))
	}
	if cut.Code != "" {
		f.held = maxWork // it may have been unpacked up to the limit
	}

	switch code := cmp.Or(string(cut.Code), f.batch.Refused()); {
	case cut.Package && code == split.CodeAttachments: // the filter refuses it, unless it has passed before
		f.result = resultSingle
	case code != "":
		f.refuse(code)
	case f.batch.Len() == 0:
		f.result = resultSingle
	case f.size() > split.MaxBytes, sizeOf(rec) > p.MaxRecord:
		f.refuse(split.CodeTooLarge)
	}
	return f
}

// as4ID returns the key of an AS4 package, or "". Other transports have their ID in headers, which parts keep.
func as4ID(value []byte, header split.Lookup) string {
	chain, _ := msgkey.Options{Version: msgkey.Version6}.NewChain(msgkey.AS4) // a known name
	found, _ := chain.Extract(&msgkey.Message{Value: value, Header: header})
	return found.Key
}

// mailID returns the transport ID of a mail from key version 10, or "". Only its body counts as its
// content, because each fetch may add to its header.
func mailID(value []byte, version msgkey.Version) string {
	if version < msgkey.Version10 || msgkey.Sniff(value) != msgkey.FormatMIME {
		return ""
	}

	body := value
	for line := range bytes.Lines(value) {
		body = body[len(line):]
		if len(bytes.TrimRight(line, "\r\n")) == 0 {
			break
		}
	}
	digest := sha256.Sum256(body)
	id, _ := feed.MailID(value, digest[:])
	return id
}

// Preview decides on a file as if the ledger were empty, for `dedup try`.
func (p *Planner) Preview(scope topics.Scope, value []byte) *File {
	return p.read(&kgo.Record{Value: value}, "", &topics.Route{Scope: scope})
}
