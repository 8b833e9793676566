package cold

import (
	"context"
	"fmt"
	"time"

	"dedupledger/ledger"
	"dedupledger/migrations"
)

var documentFunction = function{
	name: "dedup_call_document",
	sql: `select at, stored from dedup_call_document($1, $2, $3)
		where ($4::bigint is null or dedup_deadline($4)) and ` + migrations.Guard(),
}

// callDocument is callPlain for a document. It also registers an equal copy, which Redis never answers.
func (l *Ledger) callDocument(ctx context.Context, c *ledger.Request) (*ledger.Response, error) {
	one := &ledger.Chunk{Ingress: ledger.IngressAPI, Registrations: []ledger.Registration{c.Registration}}
	k, err := layOut(one, make(refusals, 1))
	if err != nil {
		return nil, fmt.Errorf("encoding a document: %w", err)
	}
	defer k.release()
	k.calls = true

	var at *time.Time
	var rows []ledger.Entry
	p := &params{}
	p.int4(int32(l.config.KeepPerKey)) //nolint:gosec // a small setting
	k.addLines(p)
	p.bool(c.Named)

	err = l.callBeforeDeadline(ctx, []ledger.Request{*c}, documentFunction, p, func(r *row) {
		r.scan(&at)
		rows = scanComposites(r, readStored)
	})
	if err != nil || at == nil {
		return nil, err
	}

	a := answer{now: at.UTC(), rows: rows}
	if len(rows) > 0 {
		a.matches = []match{{line: 1, head: 1, hit: 1, counted: true}}
	}
	out := &ledger.Response{Now: a.now, Results: make([]ledger.RequestResult, 1)}
	a.fillResults(k, []int{0}, out.Results)
	return out, nil
}
