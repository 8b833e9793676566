package actions

import (
	"context"
	"slices"

	"dedupledger/internal/core/state"
)

// resendsPerPage is small, so that messages with a long history stay within the statement timeout, and so that the
// sender holds a scope lock only briefly.
const resendsPerPage = 25

// nextPageSize follows how much of the last page was answered. If the ledger answers each resend alone, a full page
// would be read again for each.
func nextPageSize(answered int) int { return min(2*answered, resendsPerPage) }

// lookUpPage returns the ledger's answers for one or more resends from the start of a page. An error is that of the
// first resend.
func (s *Service) lookUpPage(ctx context.Context, page []*state.Resend, step string) ([]state.Held, error) {
	for {
		held, err := s.cfg.Store.HeldPage(ctx, page, step)
		if err != nil && len(page) > 1 { // one resend must not fail the others
			page = page[:1]
			continue
		} else if err != nil {
			return nil, err
		}

		switch n := slices.IndexFunc(held, func(h state.Held) bool { return h.Compare != nil }); {
		case n < 0:
			return held, nil
		case n > 0:
			return held[:n], nil
		}
		page = page[:1]
		if err := s.compareDelivered(ctx, page[0], held[0].Compare); err != nil {
			return nil, err
		}
	}
}
