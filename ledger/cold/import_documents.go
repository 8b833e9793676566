package cold

import (
	"context"
	"time"

	"dedupledger/ledger"
)

var importDocuments = newFunction("dedup_import_documents", "again, states, reasons, originals", 4)

// ImportDocuments registers what the filter would have delivered of processed files, in one
// transaction. regs are sorted by RecordTime, which starts their windows, and which it moves from
// the future to the present. Origin.Offset orders those of one time. It is safe to retry.
func (l *Ledger) ImportDocuments(ctx context.Context, regs []ledger.Registration, dryRun bool) ([]ledger.ImportResult, error) {
	var now time.Time
	if err := l.ask(ctx, "reading the clock", &now, "select clock_timestamp()"); err != nil {
		return nil, err
	}
	results := make([]ledger.ImportResult, len(regs))
	for i := range regs {
		r := &regs[i]
		if r.RecordClock = false; r.RecordTime.After(now) { // the next record moves a row to the records' clock
			r.RecordTime = now
		}
		if len(r.Keys) > 0 && !r.RecordTime.Add(r.Keys[0].Window).After(now) {
			results[i].Outcome = ledger.Over
		}
	}
	if err := l.importDelivered(ctx, regs, results, dryRun); err != nil {
		return nil, err
	}
	for again := true; again; {
		var err error
		if again, err = l.importUndecided(ctx, regs, results, dryRun); err != nil {
			return nil, err
		}
	}
	return results, nil
}

// importUndecided sends the registrations with a key that have no outcome yet, and gives some or all of them one.
func (l *Ledger) importUndecided(ctx context.Context, regs []ledger.Registration, results []ledger.ImportResult, dryRun bool) (again bool, err error) {
	k := &chunk{Chunk: &ledger.Chunk{Ingress: ledger.IngressImport}, refused: make(refusals, len(regs)), scratch: newScratch()}
	defer k.release()
	var undecided []*ledger.ImportResult
	for i := range regs {
		if len(regs[i].Keys) > 0 && results[i].Outcome == 0 {
			k.Registrations, undecided = append(k.Registrations, regs[i]), append(undecided, &results[i])
		}
	}
	if len(undecided) == 0 {
		return false, nil
	}
	k.layScopes()
	k.layHeads()

	var states []int16
	var reasons []string
	var originals [][]byte
	p := &params{}
	p.bool(dryRun)
	p.arrays(textArray(k.scopes), k.windows(onLedgerClock))
	k.addLines(p)
	err = l.call(ctx, importDocuments, p, func(r *row) { r.scan(&again, &states, &reasons, &originals) })
	if err != nil {
		return false, err
	}

	for i, res := range undecided {
		if res.Outcome = ledger.Imported(states[i]); !again { //nolint:gosec // 0 to 7
			res.Reason = reasons[i]
			copy(res.Original[:], originals[i])
		}
	}
	return again, nil
}
