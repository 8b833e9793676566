package processor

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
	topics.Keyer
	firstSeen time.Time
}

func (k keyerAt) Key(s topics.Scope, value []byte, header func(string, int) ([]byte, bool)) ledger.Keyed {
	return k.KeyAt(k.firstSeen, s, value, header)
}

// rehasher computes the canonical hashes of recovered outputs, which no header has.
// Without them, every equivalent resend would be reviewed.
type rehasher struct {
	decoder decoder
	ledger  ledger.PayloadFinder // may be nil
	fixed   bool
	err     error // the first one fails the recovery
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
	if h.err != nil {
		return
	}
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
	for _, rules := range slices.Concat([]topics.EarlierRules{{Keyer: h.decoder.keyer}}, history) {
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
		row := ledger.Registration{Keys: []ledger.Key{to.Key}, HashMode: other.HashMode, Document: other.Document, AnyPayload: true, AnyIssuer: true}
		if live, err := h.ledger.SamePayload(ctx, []ledger.Registration{row}); err != nil || len(live) > 0 {
			return other, err
		}
		break
	}
	return guess, nil
}
