package actions

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// original identifies the accepted message of which h is a duplicate. A message that no
// Kafka record brought has no dedup-id, but only one key.
func (h *held) original(scope string) string {
	if id, has := topics.Last(h.Headers, topics.HeaderFirstID); has {
		return string(id)
	}
	key := h.out.Key
	if h.out.Matched != "" {
		key = h.out.Matched
	}
	return uuid.NewSHA1(uuid.NameSpaceURL, fmt.Appendf(nil, "dedup-ledger:row:%s %s %d", scope, key, h.out.FirstSeenAt.UnixMicro())).String()
}

// resendID is the ID of r, which sends h. With Again, each reason is another release, so
// that repeating the request still sends nothing twice.
func (h *held) resendID(r *state.Resend) uuid.UUID {
	if r.Repeats != uuid.Nil {
		return repeatID(r)
	}
	if r.Again {
		return uuid.NewSHA1(h.id(), []byte("again:"+r.Reason))
	}
	return h.id()
}

// decoderOf reads records as the filter reads the other versions of the document that r releases.
func (s *Service) decoderOf(r *state.Resend, topic string) Decoder {
	if s.cfg.DecoderAt == nil {
		return s.cfg.Decoder(topic)
	}
	return s.cfg.DecoderAt(topic, r.KeyedAt)
}

// addDocument sets the keys and hashes of a release. payload is the raw record or the held copy.
func (s *Service) addDocument(ctx context.Context, payload *kgo.Record, r *state.Resend) error {
	reg := s.decoderOf(r, r.Raw.Topic)(payload, ledger.Origin{})
	if reg.Reason == topics.CodeRegistryUnavailable {
		return errNoSchema()
	}
	elsewhere, err := s.findRows(ctx, *payload, r, &reg)
	if err != nil {
		return err
	}
	if r.Document = nil; len(reg.Keys) == 0 { // the rules have changed
		return nil
	}
	r.Document = documentOf(&reg)
	r.Document.Elsewhere = elsewhere

	reg.RecordTime = topics.RecordTime(payload)
	r.DescribeFile(reg)
	return nil
}

// documentOf takes the keys and hashes of a registration that has a key.
func documentOf(reg *ledger.Registration) *state.Document {
	_, flow, _ := strings.Cut(reg.TenantFlow, ":")
	d := &state.Document{
		Scope: reg.Keys[0].Scope, Flow: flow, Seconds: int64(reg.Keys[0].Window / time.Second), Mode: reg.HashMode,
		Kind: reg.Document.Kind, Envelope: reg.Document.Envelope,
	}
	if !reg.Observe {
		d.Observed = strings.Fields(reg.Document.Observed)
	}
	for _, k := range reg.Keys {
		d.Keys = append(d.Keys, k.Key)
	}
	if reg.HashMode != ledger.HashRaw {
		d.Canonical = hex.EncodeToString(reg.CanonicalSHA256[:])
		d.Compared = map[string]*bool{}
		d.Revised = reg.HashRevised
	}
	return d
}

// Caution puts a result of dedup_caution or dedup_copy_caution into words.
func Caution(code string) string { return cautions[code] }

var cautions = map[string]string{
	"sequence": "the receiver would get this change after a later one, or without its order",
	"changed":  "it differs from the version that was rejected",
	"released": "it was released, or had needed a release, before it was rejected",
	"replaced": "the receiver has a later version",

	client.CautionPayment:   "it is a changed payment file, and a release sends all its payments again",
	client.CautionOtherFlow: "the same document was delivered over another flow, so its receiver may get it twice",
	client.CautionOtherYear: "the same number was delivered with a date in another year, so the receiver may get it twice",
	client.CautionFollowed:  "its feed has delivered a later file",
	client.CautionEqualCopy: "a later, equal copy stands for it",
}

// heed applies the ledger's answer to r. It refuses r if its item has changed, or if it would deliver a payload a
// second time or an outdated one.
func heed(r *state.Resend, held *state.Held) (deliveredAt time.Time, err error) {
	r.RowKey, r.RegisteredAt, r.VersionOf = held.RowKey, held.RegisteredAt.UTC(), held.VersionOf
	r.Follows = held.Follows
	r.Neighbor = held.Neighbor
	r.Caution = held.Caution
	if r.ExpectState != "" && r.ExpectState != cmp.Or(held.State, client.StateNone) {
		return time.Time{}, staleItem(r, held) // Again would not send it either
	}
	if held.How == "" {
		return time.Time{}, nil
	}
	if held.How == howBehind {
		return time.Time{}, errBehind()
	}

	fact, remedy := obstacle(held)
	return held.DeliveredAt, &RefusedError{client.CodeActionConflict, fact + "; " + remedy}
}

// obstacle says what stands against a release, and how to send it nevertheless.
func obstacle(held *state.Held) (fact, remedy string) {
	const once, anyway = "release --again sends it once more", "if this copy must go to clean anyway, use release --again"
	words := map[string]struct{ fact, remedy string }{
		"original":   {"this payload went to clean as a NEW record at %s", once},
		"correction": {"this payload went to clean as a correction at %s", once},
		"observed":   {"this payload went to clean in observe mode at %s", once},
		"release":    {"this payload went to clean by a release at %s", once},
		"unknown":    {"this payload may have gone to clean at %s: that record was hashed under other rules and can no longer be read, so ask the receiver", anyway},
		"later":      {"a newer version, or the delivered one again, arrived at %s, which the consumer has and this copy would replace", anyway},
		"document":   {"another copy of this document was delivered at %s, through clean or the API, and may have the same content", anyway},
		"current":    {"this payload went to clean at %s, and the consumer has rejected the change that followed", once},
		"reopened":   {"the key was reopened at %s, so the partner's resend will pass too", anyway},
		"repeated":   {"this rejected payload went to clean again at %s", once},
		"replaced":   {"a replacement, correction or cancellation of this rejected version went to clean at %s", anyway},
		"followed":   {"a later version went to clean at %s, which this rejected one may undo", anyway},
		"ended":      {"the key's window ended at %s, so the partner's resend passes too, or has passed", anyway},
	}[held.How]

	fact = fmt.Sprintf(words.fact, held.DeliveredAt.UTC().Format(time.RFC3339))
	if held.ChangeBack {
		fact = "this may be a change back, because another version has followed: " + fact
	}
	return fact, words.remedy
}

// staleItem is Stale, but also explains an item that a delivery has closed, and no person.
func staleItem(r *state.Resend, held *state.Held) *RefusedError {
	switch {
	case held.By.Actor != "", held.State == ledger.ActOpen:
	case held.How != "" && held.How != howBehind && (held.State != "" || r.Repeats != uuid.Nil):
		fact, _ := obstacle(held)
		return &RefusedError{client.CodeActionStale, "the item is closed: " + fact}
	case held.State == "" && r.Repeats != uuid.Nil:
		return &RefusedError{client.CodeActionStale, "the item is closed, because the partner's resend or a later version was delivered or waits for review"}
	}
	return Stale(held.State, held.By)
}

// Stale refuses an action whose author saw another state of the item than the one that by has set.
func Stale(itemState string, by ledger.Author) *RefusedError {
	detail := fmt.Sprintf("the item's state is %s now", itemState)
	if cmp.Or(itemState, client.StateNone) == client.StateNone {
		detail = "the record has no review item, so its state is none"
	}
	if by.Actor != "" {
		detail = fmt.Sprintf("the item was %s by %s", itemState, by.Actor)
		if !by.At.IsZero() {
			detail += " at " + by.At.UTC().Format(time.RFC3339)
		}
		detail += ": " + by.Reason
	}
	return &RefusedError{Code: client.CodeActionStale, Detail: detail}
}

// forestalled refuses r if its author expected an undecided item, and other is somebody else's action.
func forestalled(r *state.Resend, other *state.ResendStatus) error {
	done := map[string]string{state.KindRelease: client.StateReleased, state.KindRedrive: client.StateRedriven}[r.Kind]
	if r.ExpectState == "" || r.ExpectState == done || other.Actor == r.Actor && other.Reason == r.Reason {
		return nil
	}
	return Stale(done, ledger.Author{Actor: other.Actor, Reason: other.Reason, At: other.SentAt})
}

// covers reports whether other already releases what r would: the same payload as a copy of
// the same message. A release of version 0.2.0 does not name that message, so it counts for
// the windows of its key that had begun when it was sent.
func covers(other *state.ResendStatus, r *state.Resend) bool {
	switch {
	case r.Kind != state.KindRelease, other.Kind != state.KindRelease, r.Again, r.ID == uuid.Nil, other.ID == r.ID, other.SHA256 != r.SHA256:
		return false
	case r.EqualFile, r.Repeats != uuid.Nil, other.Repeats != uuid.Nil: // only the ledger can tell
		return false
	case r.Reverts && (other.Key != r.Key || review.IsProducerID(r.Key)): // another version has replaced that payload
		return false
	case other.Original != "":
		return other.Original == r.Original
	}
	return other.Scope == r.Scope && other.Key == r.Key && (other.State != state.Sent || !other.SentAt.Before(r.FirstSeenAt))
}

// standIn returns the stored resend that answers a request for r, or nil: the one that was
// sent, else the one that is queued, else r's own failure.
func standIn(stored []state.ResendStatus, r *state.Resend) *state.ResendStatus {
	for _, want := range []string{state.Sent, state.Queued, state.Failed} {
		n := slices.IndexFunc(stored, func(s state.ResendStatus) bool { return s.State == want && s.ID == r.ID && s.Kind == r.Kind })
		if n < 0 && want != state.Failed {
			n = slices.IndexFunc(stored, func(s state.ResendStatus) bool { return s.State == want && covers(&s, r) })
		}
		if n >= 0 {
			return &stored[n]
		}
	}
	return nil
}

// related extends q to r and to the releases that may cover it.
func related(q *state.Query, r *state.Resend) {
	q.Resends = append(q.Resends, r.ID)
	if r.Kind == state.KindRelease && !r.EqualFile && r.Repeats == uuid.Nil {
		q.Hashes = append(q.Hashes, r.SHA256)
	}
}
