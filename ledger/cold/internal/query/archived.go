package query

import (
	"context"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// ReadOnly runs do in a read-only snapshot, within the reader's timeout.
func (r *Reader) ReadOnly(ctx context.Context, do func(context.Context, pgx.Tx) error) error {
	return r.read(ctx, r.Timeout, "reading the ledger", func(ctx context.Context, s snapshot) error { return do(ctx, s.tx) })
}

// ResolveOrigins sets the topic names and forwarding states of events read from elsewhere.
func (r *Reader) ResolveOrigins(ctx context.Context, events []ledger.Event) error {
	origins := make([]ledger.Origin, len(events))
	for i, e := range events {
		if e.Row != nil {
			origins[i] = e.Row.Origin
		} else if e.Record != nil {
			origins[i] = e.Record.Origin
		}
	}
	return r.read(ctx, r.Timeout, "reading topic names", func(ctx context.Context, q snapshot) error {
		s, err := sourcesOf(ctx, q, origins)
		if err != nil {
			return err
		}
		var rows []*ledger.Found
		var sightings []*ledger.RecordEvent
		for i, e := range events {
			if e.Row != nil {
				rows = append(rows, e.Row)
				e.Row.Topic, e.Row.Forwarded = s.names[origins[i].Topic], s.forwarded(&origins[i], e.Row.ClosedBy)
			} else if e.Record != nil {
				sightings = append(sightings, e.Record)
			}
		}
		if err := markRejected(ctx, q, rows, nil); err != nil {
			return err
		}
		return s.describe(ctx, q, sightings)
	})
}
