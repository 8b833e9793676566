package actions

import (
	"context"
	"time"

	"dedupledger/client"
	"dedupledger/internal/actions/state"
	"dedupledger/ledger"
)

// requireUnpurged refuses a replay whose unread ranges reach records that purge_after has
// removed from the ledger. Such a record would be left out, or taken for a duplicate.
func (s *Service) requireUnpurged(ctx context.Context, r *state.Replay, sel *selection) error {
	purged, err := s.cfg.Store.Purged(ctx)
	if err != nil {
		return err
	}
	for _, x := range r.Ranges {
		var last ledger.Purged
		for _, p := range purged {
			if p.Partition == (ledger.Partition{Topic: ledger.TopicID(r.TopicID), Partition: x.Partition}) && p.Offset > last.Offset && sel.scope(p.Account) {
				last = p
			}
		}
		if unread(x) && x.Next < last.Offset {
			return refuse(client.CodePayloadExpired,
				"the replay cannot be complete: the verdicts of %s in %s/%d before offset %d, decided up to %s, were purged (purge_after); start after them",
				last.Account, x.Topic, x.Partition, last.Offset, last.Until.UTC().Format(time.RFC3339))
		}
	}
	return nil
}
