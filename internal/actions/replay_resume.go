package actions

import (
	"cmp"
	"context"

	"dedupledger/client"
	"dedupledger/internal/actions/state"
)

// Resume completes q with the selection of the stored replay q.ID, and its rate unless q has one.
func (s *Service) Resume(ctx context.Context, q *ReplayRequest) error {
	r, err := s.storedReplay(ctx, q.ID)
	if err == nil {
		q.Selection, q.Fingerprint, q.Rate = r.Selection, r.Fingerprint, cmp.Or(q.Rate, r.Rate)
	}
	return err
}

func (s *Service) storedReplay(ctx context.Context, id string) (*state.ReplayStatus, error) {
	if replayID.MatchString(id) {
		snap, err := s.cfg.Store.Snapshot(ctx, state.Query{Replay: id})
		if err != nil {
			return nil, err
		}
		if len(snap.Replays) > 0 {
			return &snap.Replays[0], nil
		}
	}
	return nil, refuse(client.CodeNotFound, "there is no replay %.100q", id)
}
