package intake

import (
	"context"
	"crypto/sha256"
	"slices"

	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// keepFormsApart cuts a package as key version 6 did, if all of those parts were delivered:
//
//	a mail has a FatturaPA file and its Factur-X PDF, and both reach clean
//	the hub moves to key version 7, and the mail is sent again
//	as one document it would equal neither delivery, and go to review
func (p *Planner) keepFormsApart(ctx context.Context, f *File) error {
	keyer := rules.NewKeyer(p.Rules)
	apart := keyer.CutApart(f.scope, f.in.Value, f.lookup(p.Input))
	if apart == nil {
		return nil
	}

	var parts []ledger.Lookup
	for i := range apart.Len() {
		value := apart.Part(i)
		k := keyer.Key(f.scope, value, nil)
		if k.Code != "" {
			return nil
		}
		parts = append(parts, lookupOf(&k, value))
	}

	delivered, err := p.Ledger.SamePayload(ctx, parts)
	if err == nil && len(delivered) == len(parts) {
		f.batch = apart
		f.result = resultSplit
		f.unpacked = true
	}
	return err
}

// lookupOf asks whether a value has reached clean under its primary key.
func lookupOf(k *ledger.Keyed, value []byte) ledger.Lookup {
	return ledger.Lookup{
		Keys: []ledger.Key{k.Key}, Document: k.Document,
		PayloadSHA256: sha256.Sum256(value), HashMode: k.HashMode, CanonicalSHA256: k.CanonicalSHA256,
	}
}

// needsLedger reports whether earlier deliveries may change how a file is cut.
func (f *File) needsLedger() bool {
	return f.result == resultSplit || f.result == resultSingle && f.twoForms
}

// consult cuts the files that needsLedger has chosen as the ledger knows them.
func (p *Planner) consult(ctx context.Context, files []*File) error {
	for _, f := range files {
		if f.twoForms {
			if err := p.keepFormsApart(ctx, f); err != nil {
				return err
			}
		}
		if f.batch.HasAttached() {
			if err := p.keepPairs(ctx, f); err != nil {
				return err
			}
		}
	}
	return p.keepKnown(ctx, slices.DeleteFunc(slices.Clone(files), func(f *File) bool { return f.result != resultSplit }))
}
