package actions

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/state"
)

// checkPart refuses the release of a single document that went to clean within its original, a batch,
// or under the preset with another envelope. The hash counts a faulty one, which a translator may reject.
// An unreadable original is no obstacle here, because most are no batches.
func (s *Service) checkPart(ctx context.Context, rec *kgo.Record, r state.Resend) (deliveredAt time.Time, how string, err error) {
	if r.Kind != state.KindRelease || r.Again || r.Document == nil {
		return deliveredAt, "", nil
	}
	reader := s.readerOf(&r)
	single, document := reader.Batch(rec.Value), *r.Document
	document.Mode, document.Canonical, document.Compared = "parts", r.SHA256, map[string]*bool{} // as in sharedWithVersion
	for r.Document = &document; single.Messages == 1; {
		held, err := s.cfg.Store.Held(ctx, &r, state.StepLook)
		if err != nil || held.Compare == nil {
			return deliveredAt, "", err
		}
		document.Compared[held.Compare.SHA256] = new(false)
		delivered, err := s.readDelivered(ctx, &r, held.Compare)
		if unreadable(err) {
			continue
		} else if err != nil {
			return deliveredAt, "", err
		}
		if batch := reader.Batch(delivered.Value); batch.Messages == 1 && document.Kind != "" && !r.Reverts && single.Shares(batch) {
			return held.Compare.At, "envelope", refuse(client.CodeActionConflict, "this document went to clean at %s, and only its envelope or segment count differs; "+
				"if the receiver rejected that copy, use release --again", held.Compare.At.UTC().Format(time.RFC3339))
		} else if batch.Messages > 1 && single.Shares(batch) {
			return held.Compare.At, "original", refuse(client.CodeActionConflict, "this document went to clean within a batch at %s; release --again sends it once more", held.Compare.At.UTC().Format(time.RFC3339))
		}
	}
	return deliveredAt, "", nil
}
