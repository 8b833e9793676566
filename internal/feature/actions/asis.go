package actions

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/cutoff"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// prepareAsIs builds the clean record of a dead letter. raw is nil if it has expired.
func (s *Service) prepareAsIs(ctx context.Context, h *held, raw *kgo.Record, r *state.Resend) (rec *kgo.Record, err error) {
	if raw == nil {
		if raw, err = s.rebuildRaw(h, r.Raw.Topic); err != nil {
			return nil, err
		}
	}
	if err := s.checkAsIs(ctx, h, raw, r); err != nil {
		return nil, err
	}
	if err := s.keyByBytes(h, r); err != nil {
		return nil, err
	}

	rec = topics.Released(h.Record.Record, raw.Value, r.ID)
	setHeader(rec, topics.HeaderKey, r.Key)
	setHeader(rec, topics.HeaderFirstSeenAt, r.FirstSeenAt.Format(topics.TimeLayout))
	setHeader(rec, topics.HeaderExpiresAt, r.ExpiresAt.Format(topics.TimeLayout))
	return rec, nil
}

// checkAsIs allows only a sound file that today's rules cannot read either.
func (s *Service) checkAsIs(ctx context.Context, h *held, raw *kgo.Record, r *state.Resend) error {
	file := &kgo.Record{Topic: r.Raw.Topic, Key: raw.Key, Value: raw.Value, Headers: slices.Clone(raw.Headers)}
	if err := s.restoreFile(ctx, h, file); err != nil {
		return err
	}
	today, err := s.decodeFirst(ctx, file, r)
	switch {
	case err != nil:
		return err
	case len(today.Keys) > 0:
		return refuse(client.CodeActionConflict, "the hub can read or split this file now; redrive it, so that its documents are checked")
	case !review.Unopened(today.Reason):
		return notAsIs(today.Reason)
	case today.TenantFlow != r.TenantFlow: // only today's settings give it that scope
		return notAsIs(topics.CodeScopeMalformed)
	case !bytes.Equal(file.Value, raw.Value):
		return refuse(client.CodeActionConflict, "the file is larger than the topics allow; ask the partner for smaller files")
	case cutoff.Is(file.Value), holdsDamage(s.readerOf(r), file.Value):
		return refuse(client.CodeActionConflict, "the file is cut off or damaged; ask the partner to resend it")
	}
	return nil
}

// holdsDamage looks at each file in a package, because the dead letter names only the first fault.
func holdsDamage(reader container.Reader, file []byte) bool {
	return slices.ContainsFunc(reader.Inspect(file, nil).Items, func(it container.Item) bool {
		if it.Code == "" {
			return it.Kind == container.Document && cutoff.Is(it.Content)
		}
		return !review.Unopened(string(it.Code)) || cutoff.Is(it.Content)
	})
}

func notAsIs(reason string) error {
	advice := review.Advise(reason)
	return refuse(client.CodeActionConflict, "dead letters with the code %s cannot be released as-is. %s. %s", reason, advice.Summary, advice.Action)
}

// keyByBytes gives the release of a dead letter a row under the hash of its bytes. So an equal dead
// letter is not delivered as well, and the consumer can reject this one.
func (s *Service) keyByBytes(h *held, r *state.Resend) error {
	flow, known := s.cfg.Planner.Rules.Flow(r.TenantFlow)
	if !known {
		return notAsIs(topics.CodeFlowUnknown)
	}
	r.Key = docalias.FilePrefix + r.SHA256
	r.Scope = flow.LedgerScopeOf(r.Key)
	r.Original = h.id().String() // only that row knows whether another release still covers this one

	window := flow.Decide(r.Key).Window
	r.FirstSeenAt = time.Now().UTC().Truncate(time.Microsecond)
	r.ExpiresAt = r.FirstSeenAt.Add(window)
	r.Document = &state.Document{
		Scope: r.Scope, Flow: h.out.Scope.Flow, Keys: []string{r.Key},
		Seconds: int64(window / time.Second), Mode: ledger.HashRaw, Kind: docalias.OnceFile,
	}
	return nil
}

// sentOtherwise refuses to both redrive and release one dead letter. The two have the same ID, so
// of two requests at once only one is queued.
func sentOtherwise(stored []state.ResendStatus, r *state.Resend) error {
	for i := range stored {
		if other := &stored[i]; other.ID == r.ID && other.Kind != r.Kind && other.State != state.Failed {
			return refuse(client.CodeActionConflict, "%s has already sent this dead letter by a %s: %s", other.Actor, other.Kind, other.Reason)
		}
	}
	return nil
}
