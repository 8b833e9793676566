package actions

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/actions/state"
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
	if r.Again {
		return uuid.NewSHA1(h.id(), []byte("again:"+r.Reason))
	}
	return h.id()
}

// refusePassed refuses to release a payload that on_drift: pass has sent to clean. payload
// is the raw record or the held copy.
func (s *Service) refusePassed(ctx context.Context, h *held, payload *kgo.Record, r *state.Resend) error {
	if r.Again || h.out.Verdict != ledger.Drift {
		return nil
	}
	reg := s.cfg.Decoder(r.Raw.Topic)(payload, ledger.Origin{})
	passed, err := s.cfg.Store.Passed(ctx, ledger.Key{Scope: r.Scope, Key: cmp.Or(h.out.Matched, r.Key)}, r.FirstSeenAt, &reg)
	if passed {
		return refuse(client.CodeActionConflict, "this payload went to clean as a correction; release --again sends it once more")
	}
	return err
}

// covers reports whether other already releases what r would: the same payload as a copy of
// the same message. A release of version 0.2.0 does not name that message, so it counts for
// the windows of its key that had begun when it was sent.
func covers(other *state.ResendStatus, r *state.Resend) bool {
	switch {
	case r.Kind != state.KindRelease, other.Kind != state.KindRelease, r.Again, r.ID == uuid.Nil, other.ID == r.ID, other.SHA256 != r.SHA256:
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
	if r.Kind == state.KindRelease {
		q.Hashes = append(q.Hashes, r.SHA256)
	}
}
