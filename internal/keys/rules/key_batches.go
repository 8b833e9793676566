package rules

import (
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// A batch that is written to raw could get only one verdict for all its documents:
//
//	the batch of the invoices 1 and 2 passes
//	invoice 2 comes again alone, has no row, and passes too
//
// So from key version 10 it is a dead letter, like a ZIP of invoices, and a redrive splits it.

// SplitsBatches reports whether the split stage runs and cuts the flow's batches under the preset.
func (f *Flow) SplitsBatches() bool { return f.ownKeys && f.set.preset.Splits && f.Splits() }

// refusesBatch reports whether a record is such a batch. Under formats: known the stage leaves some
// packages whole, and a redrive would not split those.
func (f *Flow) refusesBatch(c *content, value []byte, header split.Lookup) bool {
	if !c.own.Batch || f.with.Version < msgkey.Version10 || !f.SplitsBatches() {
		return false
	}
	return f.allFormats || f.Cut(value, header).Messages > 1
}

// keyBatch refuses a batch, unless it has passed whole before. whole has the keys that it had then.
func (f *Flow) keyBatch(whole ledger.Keyed) ledger.Keyed {
	if whole.Code != "" {
		return whole
	}

	keyed := f.refused(string(msgkey.ContainerMultipleDocuments))
	keyed.Previous = &whole              // an equal copy, also if it is keyed as its only numbered document
	lookFirst(&whole, asFallback(whole)) // a changed copy goes to review
	return keyed
}

// linkRefusedBatch lets a refused batch join the row that it got before its flow was split.
func (k Keyer) linkRefusedBatch(keyed *ledger.Keyed, of topics.Scope, value []byte, header split.Lookup) {
	whole := keyed.Previous
	if keyed.Code != string(msgkey.ContainerMultipleDocuments) || whole == nil || whole.Fallback {
		return
	}
	whole.KeyGlobs = keyed.KeyGlobs
	k.linkUnsplit(whole, of, value, header)
}
