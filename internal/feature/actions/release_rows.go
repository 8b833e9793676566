package actions

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

// findRows gives reg the keys of the row that held a numbered document back, which other rules may
// have made. It returns where else the document may have a row.
func (s *Service) findRows(ctx context.Context, rec kgo.Record, r *state.Resend, reg *ledger.Registration) (elsewhere []state.Row, err error) {
	if s.cfg.Choose == nil {
		return nil, nil
	}
	rows := documentRows{ledger: s.cfg.Planner.Ledger}
	rec.Topic = r.Raw.Topic
	own, err := s.cfg.Choose(ctx, &rows, &rec, ledger.Origin{})
	dated := *reg
	unopened := len(reg.Keys) == 0 || ledger.NamesEnvelope(reg.Keys[0].Key) // the row's rules saw only a package
	for _, row := range append([]ledger.Registration{own}, rows.live...) {  // a live row knows its hash better
		switch {
		case row.Document.Kind == "":
		case row.Keys[0].Key != r.Key && docalias.IsFile(r.Key) && row.Document.Kind == docalias.UnknownFile: // its contents, of which it is one copy
		case row.Keys[0].Scope != r.Scope || row.Keys[0].Key != r.Key:
			elsewhere = append(elsewhere, state.Row{Scope: row.Keys[0].Scope, Key: row.Keys[0].Key})
		case reg.Document.Kind != "", ledger.IsShared(r.Scope), unopened:
			*reg = row
		}
	}
	if reg.HashMode != dated.HashMode || reg.Document.Kind != dated.Document.Kind { // an imported row can be dated before its rules
		r.KeyedAt = time.Time{}
	}
	return elsewhere, err
}

// documentRows notes which of the filter's look-ups find a document, and leaves the record its own keys.
type documentRows struct {
	ledger ledger.PayloadFinder
	live   []ledger.Registration
}

func (d *documentRows) SamePayload(ctx context.Context, lookups []ledger.Lookup) ([]int, error) {
	found, err := d.ledger.SamePayload(ctx, lookups)
	for _, i := range found {
		if lookups[i].By.AnyIssuer() {
			d.live = append(d.live, lookups[i].Registration)
		}
	}
	return nil, err
}
