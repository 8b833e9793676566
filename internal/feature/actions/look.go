package actions

import (
	"context"

	"github.com/google/uuid"

	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/topics"
)

// Look returns what the release of a held duplicate would find. Unlike a dry run it never scans a
// whole topic, so it fails for a copy that was stored without its payload.
func (s *Service) Look(ctx context.Context, a *records.Arrival, sum [32]byte) (state.Held, error) {
	rec, err := s.records.FindPayload(ctx, sum, []records.Arrival{*a})
	if err != nil {
		return state.Held{}, err
	}
	h, err := heldOf(rec)
	if err != nil {
		return state.Held{}, err
	}
	r := &state.Resend{Kind: state.KindRelease, RawTopicID: uuid.UUID(a.Origin.Topic)}
	if s.identify(h, r); h.Kind != topics.KindDuplicates || r.Raw.Partition != a.Origin.Partition || r.Raw.Offset != a.Origin.Offset {
		return state.Held{}, records.ErrNotKept // that is another copy with the same bytes
	}
	erased, err := s.cfg.Store.Erasures(ctx)
	if err != nil {
		return state.Held{}, err
	}
	released, err := s.prepare(ctx, h, r, erased)
	if err != nil {
		return state.Held{}, err
	}
	held, err := s.lookUp(ctx, r, state.StepLook)
	if err == nil && held.How == "" {
		if held.DeliveredAt, err = s.checkBatch(ctx, released, r); isRefused(err) {
			held.How, err = "batch", nil
		}
	}
	if err == nil && held.How == "" {
		if held.DeliveredAt, held.How, err = s.checkPart(ctx, released, *r); isRefused(err) {
			err = nil
		}
	}
	return held, err
}
