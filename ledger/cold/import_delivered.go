package cold

import (
	"context"
	"slices"

	"dedupledger/ledger"
)

var importDelivered = newFunction("dedup_import_delivered", "moved", 7)

// searchesPerCall limits the searches by payload in one statement. Each may read a month's whole
// bloom index, while the statement holds the scope locks.
const searchesPerCall = 20

// importDelivered lets documents take the rows that their files got before they could be read. Those
// documents get their outcome, and the others keep none.
func (l *Ledger) importDelivered(
	ctx context.Context, regs []ledger.Registration, results []ledger.ImportResult, dryRun bool,
) error {
	for _, indexes := range withFormerKeys(regs, results) {
		some := make([]ledger.Registration, len(indexes))
		for n, i := range indexes {
			some[n] = regs[i]
		}

		moved, err := l.moveRows(ctx, some, dryRun)
		if err != nil {
			return err
		}
		for _, line := range moved {
			results[indexes[line-1]].Outcome = ledger.Entered
		}
	}
	return nil
}

// withFormerKeys returns the indexes of the undecided registrations that have former keys, one group
// for each statement.
func withFormerKeys(regs []ledger.Registration, results []ledger.ImportResult) (groups [][]int) {
	searches := searchesPerCall
	for i := range regs {
		r := &regs[i]
		if len(r.Keys) == 0 || len(r.FormerKeys) == 0 || results[i].Outcome != 0 {
			continue
		}

		if searches == searchesPerCall {
			groups = append(groups, nil)
			searches = 0
		}
		if slices.ContainsFunc(r.FormerKeys, func(k ledger.Key) bool { return k.Key == "" }) {
			searches++
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], i)
	}
	return groups
}

// moveRows calls dedup_import_delivered, and returns its lines.
func (l *Ledger) moveRows(ctx context.Context, regs []ledger.Registration, dryRun bool) (moved []int32, err error) {
	k := &chunk{
		Chunk:   &ledger.Chunk{Ingress: ledger.IngressImport, Registrations: regs},
		refused: make(refusals, len(regs)),
		scratch: newScratch(),
	}
	defer k.release()

	var formerScopes []string
	lines, scopes, formerKeys := int4s(len(regs)), texts(len(regs)), keys(len(regs))
	for i := range regs {
		for _, former := range regs[i].FormerKeys {
			lines.int32(int32(i + 1))
			scopes.text(former.Scope)
			formerKeys.optional(former.Key)
			formerScopes = append(formerScopes, former.Scope)
		}
	}
	k.layScopes(formerScopes...)
	k.layHeads()

	p := &params{}
	p.bool(dryRun)
	p.arrays(textArray(k.scopes), k.windows(onLedgerClock))
	k.addLines(p)
	p.arrays(lines, scopes, formerKeys)
	err = l.call(ctx, importDelivered, p, func(r *row) { r.scan(&moved) })
	return moved, err
}
