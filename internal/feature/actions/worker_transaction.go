package actions

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/core/state"
	"dedupledger/topics"
)

// resendTransaction collects the records of one Kafka transaction.
type resendTransaction struct {
	*sender
	stored []state.ResendStatus // the queued resends, and those that may cover them
	erased state.Erasures
	routes map[[2]string]route

	recs     []*kgo.Record
	bytes    int
	receipts []receipt
	firsts   []int // in recs, by receipt
}

// resend commits those records of ids that are still queued.
func (p *sender) resend(ctx context.Context, all []state.ResendStatus, ids []uuid.UUID) error {
	erased, err := p.cfg.Store.Erasures(ctx)
	if err != nil {
		return err
	}

	tx := &resendTransaction{sender: p, stored: all, erased: erased, routes: map[[2]string]route{}}
	due := slices.DeleteFunc(slices.Clone(all), func(s state.ResendStatus) bool {
		return s.State != state.Queued || !slices.Contains(ids, s.ID)
	})
	for size := resendsPerPage; len(due) > 0 && tx.bytes <= resendBytes; {
		handled, refusal := tx.addPage(ctx, due[:min(size, len(due))])
		if refusal != nil {
			if err := p.fail(ctx, refusal, due[handled]); err != nil {
				return err
			}
			handled++
		}
		due = due[handled:]
		size = nextPageSize(handled)
	}
	if len(tx.recs) == 0 {
		return nil
	}
	return p.commit(ctx, tx.recs, func() []receipt { return tx.completeReceipts(ctx) })
}

// addPage handles resends from the start of a page, at least one unless it fails. An error is that of the next resend.
// The others must be loaded and checked again, because they may depend on a failure, or on keys that were registered.
func (tx *resendTransaction) addPage(ctx context.Context, queued []state.ResendStatus) (handled int, err error) {
	page, recs, err := tx.loadPage(ctx, queued)
	if err != nil {
		return 0, err
	}
	if len(page) == 0 {
		return 1, nil // the next round knows whether this transaction, which covers it, has committed
	}

	held, err := tx.lookUpPage(ctx, page, state.StepSend)
	if err != nil {
		return 0, err
	}
	for i := range held {
		if err := tx.add(ctx, recs[i], page[i], &held[i]); err != nil {
			return i, err
		}
	}
	return len(held), nil
}

// loadPage builds the records of a page, up to the first one that fails, is covered by an earlier one or does not fit.
// It returns an error only for the first.
func (tx *resendTransaction) loadPage(ctx context.Context, queued []state.ResendStatus) (page []*state.Resend, recs []*kgo.Record, err error) {
	bytes := tx.bytes
	for i := 0; i < len(queued) && bytes <= resendBytes; i++ {
		r := new(queued[i].Resend)
		coversIt := func(earlier *state.Resend) bool { return covers(&state.ResendStatus{Resend: *earlier}, r) }
		rec, err := tx.load(ctx, r, tx.erased, tx.routes)

		// Requests can race or follow a restore, so only the fenced sender knows what was released.
		if n := slices.IndexFunc(tx.stored, func(s state.ResendStatus) bool { return s.State == state.Sent && covers(&s, r) }); n >= 0 {
			err = refuse(client.CodeActionConflict, "this payload was already released to %s", topics.RecordAddress(tx.stored[n].To))
		} else if slices.ContainsFunc(page, coversIt) || slices.ContainsFunc(tx.receipts, func(x receipt) bool { return coversIt(x.Resend) }) {
			break
		}
		if err != nil && i == 0 {
			return nil, nil, err
		} else if err != nil {
			break
		}

		page = append(page, r)
		recs = append(recs, rec)
		bytes += len(rec.Value)
	}
	return page, recs, nil //nolint:nilerr // a later record that fails is the first of the next page
}

// add takes a record into the transaction, unless the ledger's answer refuses it.
func (tx *resendTransaction) add(ctx context.Context, rec *kgo.Record, r *state.Resend, held *state.Held) error {
	if _, err := heed(r, held); err != nil {
		return err
	}
	topics.SetVersionOf(rec, r.VersionOf)
	nameOwnRow(rec, r)
	parts, err := tx.partsOf(ctx, rec, r)
	if err != nil {
		return err
	}

	tx.receipts = append(tx.receipts, receipt{Resend: r})
	tx.firsts = append(tx.firsts, len(tx.recs))
	for part := range parts {
		tx.recs = append(tx.recs, part)
		tx.bytes += len(part.Value)
	}
	return nil
}

// completeReceipts notes where each record was written.
func (tx *resendTransaction) completeReceipts(ctx context.Context) []receipt {
	for i, x := range tx.receipts {
		r := x.Resend
		rec := tx.recs[tx.firsts[i]]
		r.To.Partition = rec.Partition
		r.To.Offset = rec.Offset
		r.SentAt = time.Now().UTC()
		if r.Kind == state.KindRedrive {
			tx.keyAsSent(ctx, rec, r)
		}
	}
	return tx.receipts
}

// load builds the record of a queued resend. routes caches topic metadata.
func (s *Service) load(ctx context.Context, r *state.Resend, erased state.Erasures, routes map[[2]string]route) (*kgo.Record, error) {
	h, err := s.readHeld(ctx, topics.RecordAddress(r.Held))
	if err != nil {
		return nil, err
	}
	if h.resendID(r) != r.ID {
		return nil, refuse(client.CodePayloadExpired, "%s holds another record now", topics.RecordAddress(r.Held))
	}
	rec, err := s.prepare(ctx, h, r, erased)
	if err != nil {
		return nil, err
	}
	names := [2]string{r.Raw.Topic, r.To.Topic}
	to, known := routes[names]
	if !known {
		l, err := topics.FetchLayout(ctx, s.adm, r.Raw.Topic)
		if err != nil {
			return nil, err
		}
		if to.target, err = s.target(ctx, r.To.Topic); err != nil {
			return nil, err
		}
		if to, err = s.route(ctx, to.target, r.Raw.Topic, l); err != nil {
			return nil, err
		}
		routes[names] = to
	}
	to.address(rec, r.Raw.Partition)
	r.ToTopicID = to.id
	return rec, nil
}
