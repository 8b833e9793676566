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
	single := reader.Batch(rec.Value)
	if single.Messages != 1 {
		return deliveredAt, "", nil
	}

	for d, err := range s.deliveries(ctx, r) {
		if err != nil {
			return deliveredAt, "", err
		}
		delivered, err := s.readDelivered(ctx, &r, d)
		if unreadable(err) {
			continue
		} else if err != nil {
			return deliveredAt, "", err
		}

		at := d.At.UTC().Format(time.RFC3339)
		switch batch := reader.Batch(delivered.Value); {
		case batch.Messages == 1 && r.Document.Kind != "" && !r.Reverts && single.Shares(batch):
			return d.At, "envelope", refuse(client.CodeActionConflict, "this document went to clean at %s, and only its envelope or segment count differs; "+
				"if the receiver rejected that copy, use release --again", at)
		case batch.Messages > 1 && single.Shares(batch):
			return d.At, "original", refuse(client.CodeActionConflict, "this document went to clean within a batch at %s; release --again sends it once more", at)
		}
	}
	return deliveredAt, "", nil
}
