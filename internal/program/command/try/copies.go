package try

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/changed"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// copies compares the sampled duplicates with their originals.
type copies struct {
	flows     *rules.Set             // may be nil
	originals map[[2]string]original // by scope and key
	latest    map[[32]byte]int       // by record key: the number of its last NEW record
	passed    int

	held, otherRecordKey, returned int
	reviewed                       []changed.Pair
	ofDocuments                    bool // one of those has its key from its format, and not from a producer's ID
}

type original struct {
	number    int
	recordKey [32]byte
	payload   [32]byte
	document  []byte // nil if it is large
}

func (c *copies) add(rec *kgo.Record, document []byte, r *ledger.Registration, v *verdict) {
	this := original{recordKey: msgkey.PayloadSHA256(rec.Key), payload: r.PayloadSHA256}
	if len(document) <= maxDocument {
		this.document = bytes.Clone(document)
	}
	if v.Verdict == ledger.New {
		c.passed++
		this.number, c.latest[this.recordKey] = c.passed, c.passed
		for _, k := range r.Keys {
			c.originals[[2]string{r.TenantFlow, k.Key}] = this
		}
		return
	}
	first, known := c.originals[[2]string{r.TenantFlow, v.key}]
	if !known || v.reason == ledger.ReasonCorrection {
		return
	}
	c.held++
	scheme, _, _ := strings.Cut(v.key, ":")
	if first.recordKey != this.recordKey && slices.Contains([]string{msgkey.JSON, msgkey.Headers, msgkey.Content}, scheme) {
		c.otherRecordKey++
	}
	if first.recordKey == this.recordKey && c.latest[this.recordKey] > first.number && mayNameState(v.key, rec.Key) {
		c.returned++
	}
	isEqual := first.payload == this.payload // a file without an ID is DRIFT even then
	if v.Verdict != ledger.Drift || isEqual || v.reason == ledger.ReasonRepeated || v.reason == ledger.ReasonDropped {
		return
	}
	if first.document != nil && this.document != nil {
		c.reviewed = append(c.reviewed, pairOf(c.flows, r.TenantFlow, first.document, this.document))
		c.ofDocuments = c.ofDocuments || r.Document.Kind != "" || slices.ContainsFunc(r.Keys, isDocument)
	}
}

func pairOf(flows *rules.Set, scope string, first, repeat []byte) changed.Pair {
	p := changed.Pair{Scope: scope, First: first, Copy: repeat}
	if flows == nil {
		return p
	}
	if flow, known := flows.Flow(scope); known {
		p.Ignored = flow.HashIgnore
	}
	return p
}

// mayNameState reports whether a key is an entity's content, or its record key and some fields.
func mayNameState(key string, recordKey []byte) bool {
	return len(recordKey) > 0 &&
		(strings.HasPrefix(key, msgkey.Content+":") || strings.HasPrefix(key, msgkey.Encode(msgkey.JSON, msgkey.Field{string(recordKey)})+"/"))
}

// warnOfChanges names the fields that differ. That is a warning if most duplicates would need a review.
func (c *copies) warnOfChanges(r *Report) {
	const tooFew = 5
	advice := changed.Advise(c.reviewed)
	isUsual := 2*advice.Copies > c.held && advice.Copies > tooFew
	isCoarse := len(advice.Rules) == 0 && r.warnOfCoarseKey()
	switch {
	case advice.Copies == 0:
	case len(advice.Rules) > 0, isUsual, isCoarse:
		r.Warnings = append(r.Warnings, fmt.Sprintf("%d of %d sampled duplicates of %s would each open a review item: %s", advice.Copies, c.held, r.Topic, advice))
	case !c.ofDocuments: // a few corrected invoices say nothing against their numbers
		r.Findings = append(r.Findings, advice.String()+".")
	}
}

func (c *copies) warn(r *Report) {
	c.warnOfChanges(r)
	if c.returned > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%d of %d sampled duplicates of %s follow a newer value of their record key: if they are changes back, as in "+
			"open, shut, open, the consumer would keep the wrong state; add a time or sequence number to the key, or shorten --window", c.returned, c.held, r.Topic))
	}
	if c.otherRecordKey > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("%d of %d sampled duplicates of %s have another record key than their original, and would be held; "+
			"if they are about other entities, add record-key to --id, which is with_record_key: true in a file", c.otherRecordKey, c.held, r.Topic))
	}
}
