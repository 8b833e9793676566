package api

import (
	"context"
	"errors"

	"dedupledger/client"
	"dedupledger/internal/feature/actions"
	"dedupledger/ledger"
)

// releaseSubstitutes sends an equal later copy for each item whose own payload has expired. Such a
// copy opens no item, so nobody else would send it. Its release closes the item.
func (s *server) releaseSubstitutes(ctx context.Context, q *actions.Request, items []actions.Item) error {
	instead := *q
	instead.Places, instead.SHA256, instead.ExpectState = nil, "", ""
	var into []*actions.Item
	for i := range items {
		at, problem := parsePlace(q.Places[i], "place")
		if problem != nil || items[i].Repeats != [16]byte{} || !mayHaveExpired(items[i].Err) {
			continue
		}
		found, err := s.cfg.Console.Reviews.Substitute(ctx, q.Tenants, &at)
		if err != nil {
			return err
		}
		// A request that follows its queued release finds the item released.
		expected := q.ExpectState == "" || q.ExpectState == found.ItemState || found.ItemState == ledger.ActReleased && !q.Again
		if found.Place != "" && expected && (q.SHA256 == "" || q.SHA256 == found.ItemSHA256) {
			instead.Places, into = append(instead.Places, found.Place), append(into, &items[i])
		}
	}
	if len(into) == 0 {
		return nil
	}
	sent, err := s.cfg.Actions.Resend(ctx, &instead)
	for i := range sent {
		*into[i] = sent[i]
	}
	return err
}

// mayHaveExpired includes ErrHidden, because a record that is gone names no tenant.
func mayHaveExpired(err error) bool {
	refused, is := errors.AsType[*actions.RefusedError](err)
	return errors.Is(err, actions.ErrHidden) || is && (refused.Code == client.CodePayloadExpired || refused.Code == client.CodeNotFound)
}
