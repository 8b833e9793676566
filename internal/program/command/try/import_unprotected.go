package try

import (
	"context"
	"fmt"
	"slices"

	"dedupledger/internal/program/command/files"
	"dedupledger/ledger"
)

// After a type's number was corrected, a file from before finds its row under the replaced rules.
// The import then stores nothing, so the ledger still lacks the right number:
//
//	invoice 7 passes as export 1001, while number is /exportId
//	number becomes /invoiceNo, and the import meets the row of 1001
//	invoice 7 passes again as export 1002

// unprotected returns the indexes of the documents that the ledger knows only by replaced fields.
func (m *fileImport) unprotected(
	ctx context.Context, chunk []piece, regs []ledger.Registration, results []ledger.ImportResult,
) (map[int]bool, error) {
	var indexes []int
	var suspects []piece
	for i := range chunk {
		metRow := results[i].Outcome == ledger.Known || results[i].Outcome == ledger.KnownOtherHash
		if metRow && slices.Contains(m.Renumbered, regs[i].Facts.Type) {
			indexes = append(indexes, i)
			suspects = append(suspects, chunk[i])
		}
	}
	if len(suspects) == 0 {
		return nil, nil
	}

	alone, err := m.decode(ctx, suspects, nil)
	if err != nil {
		return nil, err
	}

	lookups := ledger.LookupsOf(alone)
	unprotected := map[int]bool{}
	for n, i := range indexes {
		own := &lookups[n]
		own.By = ledger.ByDocument
		unprotected[i] = len(own.Keys) > 0 && own.Keys[0].Key != regs[i].Keys[0].Key
	}

	// Another copy may have given the right number a row.
	found, err := m.Finder.SamePayload(ctx, lookups)
	for _, n := range found {
		delete(unprotected, indexes[n])
	}
	return unprotected, err
}

// countUnprotected is count for such a document.
func (m *fileImport) countUnprotected(p *piece) {
	r := m.report
	r.Files = p.file + 1
	r.Documents++
	r.Unprotected++
	if len(r.NotProtected) < maxLeftOut {
		r.NotProtected = append(r.NotProtected, p.Source)
	}
}

func (r *ImportReport) knownByReplacedFields() error {
	if r.Unprotected == 0 {
		return nil
	}
	return fmt.Errorf("not protected: the ledger knows %s only by a type's former number, series or issuer, and an import "+
		"cannot change that. A copy in which those fields differ will pass once (docs/engineer/change-the-rules.md#types)",
		files.Counted(r.Unprotected, "document"))
}
