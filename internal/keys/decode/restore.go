package decode

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// keyerAt is a Keyer that keys and hashes every record as for a row that was first seen at firstSeen.
type keyerAt struct {
	Keyer
	firstSeen time.Time
}

func (k keyerAt) Key(s topics.Scope, value []byte, header func(string, int) ([]byte, bool)) ledger.Keyed {
	return k.KeyAt(k.firstSeen, s, value, header)
}

// ledgerScopeOf returns the ledger scope of an output's key. It guesses for those of older releases.
func ledgerScopeOf(keyer Keyer, o *topics.Output) string {
	if o.LedgerScope != "" {
		return o.LedgerScope
	}
	return keyer.LedgerScopeAt(o.Scope, o.Key, o.FirstSeenAt)
}

// Restore completes what a recovery has read from the headers o of an output of a raw topic.
func (e *Evaluator) Restore(
	ctx context.Context, finder ledger.PayloadFinder, route *topics.Route, out *kgo.Record, o *topics.Output, to *ledger.RecoveredOutput,
) error {
	d := e.decoderOf(route) // an output is keyed by its raw topic
	defer d.release()
	d.values = valuesOf(e.Values, route.Raw, false)

	if to.Key.Key != "" {
		to.Key.Scope = ledgerScopeOf(d.keyer, o)
		to.Document.Envelope = o.Envelope
	}
	if o.Verdict == ledger.Invalid && o.Key == "" {
		sent := &kgo.Record{Topic: route.Raw, Key: out.Key, Value: out.Value, Headers: topics.InputHeaders(out)}
		to.Sender = e.Sender.of(e.Input, out)
		to.Document.Number = e.Numbers.of(e.Input, out) + d.shownID(ctx, sent, to.TenantFlow, route.Fixed())
	}

	h := rehasher{decoder: d, ledger: finder, fixed: route.Fixed()}
	if !o.Reference {
		h.read(ctx, to, out, o)
	}
	to.Document.Sender = cmp.Or(to.Document.Sender, namedSender(e.Input, out, o.Key))
	to.Document.Feed = cmp.Or(o.Feed, to.Document.Feed)
	to.Document.File = fileOf(out)
	to.Document.Name = withAttachments(to.Document.Name, d.sourceName(out))
	return h.err
}

// rehasher computes the canonical hash of a recovered output, which no header has.
// Without it, every equivalent resend would be reviewed.
type rehasher struct {
	decoder *decoder
	ledger  ledger.PayloadFinder // may be nil
	fixed   bool
	err     error // it fails the recovery
}

// read restores what only an output's payload tells.
func (h *rehasher) read(ctx context.Context, to *ledger.RecoveredOutput, out *kgo.Record, o *topics.Output) {
	isHeldEmptyFile := o.Reason == ledger.ReasonFeedRepeats && o.Key == ""
	isEmpty := o.Reason == string(msgkey.EmptyPayload) || isHeldEmptyFile
	storesHash := o.Verdict == ledger.New || o.Verdict == ledger.Drift
	switch {
	case storesHash && o.Key != "":
		h.fill(ctx, to, out, o.Scope)
	case docalias.IsFile(o.Key), isEmpty: // their events have no hash
		file := *to
		h.fill(ctx, &file, out, o.Scope)
		to.Document.Sender = file.Document.Sender
		to.Document.Feed = file.Document.Feed
		to.Document.Name = file.Document.Name
	}

	if o.Reason == ledger.ReasonFeedCounts {
		to.Document.Kind = docalias.CopyFile
	}
}

// fill sets the canonical hash of an output. Outputs keep the raw record's key, value and headers.
func (h *rehasher) fill(ctx context.Context, to *ledger.RecoveredOutput, out *kgo.Record, scope topics.Scope) {
	isFile := docalias.IsFile(to.Key.Key) || to.Reason == ledger.Unkeyed
	if ledger.IsShared(to.Key.Scope) || isFile { // the filter's dedup-key must not count as the sender's
		out = &kgo.Record{Topic: out.Topic, Key: out.Key, Value: out.Value, Headers: topics.InputHeaders(out)}
	}

	now := h.decoder.keyer
	h.decoder.keyer = keyerAt{now, to.FirstSeenAt}
	var keyed ledger.Keyed
	keyed, h.err = h.decoder.key(ctx, out, scope, h.fixed)
	h.decoder.keyer = now
	if keyed.IfAnswered != nil {
		keyed = *keyed.IfAnswered
	}

	// An imported row can be dated before the preset, and older rules see only the ID of a package.
	seesOnlyEnvelope := ledger.NamesEnvelope(keyed.Key.Key) && !slices.Contains(keyed.Aliases, to.Key.Key)
	mayBeNewer := ledger.IsShared(to.Key.Scope) || seesOnlyEnvelope
	if mayBeNewer && ledger.IsDocumentKey(to.Key.Key) && keyed.Document.Kind == "" {
		keyed, h.err = h.decoder.key(ctx, out, scope, h.fixed)
	}
	if h.err == nil && to.Verdict == ledger.Drift && keyed.Document.Kind != "" {
		keyed, h.err = h.likeRow(ctx, to, keyed, out, scope)
	}
	to.HashMode, to.CanonicalSHA256 = keyed.HashMode, keyed.CanonicalSHA256
	to.Document = ledger.Document{Kind: keyed.Document.Kind, Number: keyed.Document.Number, Envelope: cmp.Or(to.Document.Envelope, keyed.Document.Envelope)}
	to.Document.Sender = keyed.Document.Sender
	to.Document.Feed = keyed.Document.Feed
	to.Document.Name = keyed.Document.Name
	to.Document.Date = keyed.Document.Date
}

// likeRow hashes a version as its stored row is hashed. The time of an imported row does not tell its key version.
func (h *rehasher) likeRow(ctx context.Context, to *ledger.RecoveredOutput, guess ledger.Keyed, out *kgo.Record, scope topics.Scope) (ledger.Keyed, error) {
	history := h.decoder.keyer.EarlierRules()
	if h.ledger == nil || len(history) == 0 {
		return guess, nil
	}
	for _, rules := range slices.Concat([]EarlierRules{{Keyer: h.decoder.keyer}}, history) {
		if !rules.Concern(guess.KeyGlobs) {
			continue
		}
		if rules.Differ != nil && !rules.Differ(to.TenantFlow) {
			continue
		}
		d := decoder{input: h.decoder.input, keyer: rules.Keyer}
		other, err := d.key(ctx, out, scope, h.fixed)
		if err != nil || other.Document.Kind == "" || other.HashMode == guess.HashMode {
			continue
		}
		row := ledger.Lookup{Keys: []ledger.Key{to.Key}, HashMode: other.HashMode, Document: other.Document, By: ledger.ByDocument}
		if live, err := h.ledger.SamePayload(ctx, []ledger.Lookup{row}); err != nil || len(live) > 0 {
			return other, err
		}
		break
	}
	return guess, nil
}
