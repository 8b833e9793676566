package try

import (
	"slices"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/keys/changed"
	"dedupledger/ledger"
)

// copies pairs the sampled records that would need a review with their originals.
type copies struct {
	originals map[[2]string]original // by scope and key

	reviewed    []changed.Pair
	ofDocuments bool // one of those has its key from its format, and not from a producer's ID
}

type original struct {
	payload  [32]byte
	document []byte // nil if it is large
}

func (c *copies) add(document []byte, ignored []string, r *ledger.Registration, v *verdict) {
	this := original{payload: r.PayloadSHA256}
	if len(document) <= maxDocument {
		this.document = document
	}
	if v.Verdict == ledger.New {
		for _, k := range r.Keys {
			c.originals[[2]string{r.TenantFlow, k.Key}] = this
		}
		return
	}

	first := c.originals[[2]string{r.TenantFlow, v.key}]
	isEqual := first.payload == this.payload // a file without an ID is DRIFT even then
	isReviewed := v.Verdict == ledger.Drift && !slices.Contains([]string{ledger.ReasonCorrection, ledger.ReasonRepeated, ledger.ReasonDropped}, v.reason)
	if isReviewed && !isEqual && first.document != nil && this.document != nil {
		c.reviewed = append(c.reviewed, changed.Pair{Scope: r.TenantFlow, Ignored: ignored, First: first.document, Copy: this.document})
		c.ofDocuments = c.ofDocuments || r.Document.Kind != "" || slices.ContainsFunc(r.Keys, func(k ledger.Key) bool { return docalias.Is(k.Key) })
	}
}

// describe names the fields that differ. A few corrected invoices say nothing against their numbers.
func (c *copies) describe(r *Report) {
	if advice := changed.Advise(c.reviewed); advice.Copies > 0 && (len(advice.Rules) > 0 || !c.ofDocuments) {
		r.Findings = append(r.Findings, advice.String()+".")
	}
}

// ignored returns the hash_ignore of a scope.
func (o *Options) ignored(scope string) []string {
	if o.Flows == nil {
		return nil
	}
	if flow, known := o.Flows.Flow(scope); known {
		return flow.HashIgnore
	}
	return nil
}
