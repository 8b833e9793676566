package topics

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

// DocumentHeaders are what the output of a document or file has beyond that of a plain message.
type DocumentHeaders struct {
	Envelope string // as in ledger.Document
	Feed     string // likewise, if its answer has decided the record
	Facts    FileFacts
}

// DocumentOf returns those of a record that has got a verdict with this reason code.
func DocumentOf(r *ledger.Registration, reason string) DocumentHeaders {
	d := DocumentHeaders{Facts: FactsOf(r)}
	if len(r.Keys) > 0 {
		d.Envelope = r.Document.Envelope
	}
	if reason == ledger.ReasonFeedCounts || reason == ledger.ReasonFeedRepeats {
		d.Feed = r.Document.Feed
	}
	return d
}

// size returns the number of headers, and the bytes of their values.
func (d *DocumentHeaders) size() (headers, bytes int) {
	headers, bytes = d.Facts.size()
	for _, value := range [...]string{d.Envelope, d.Feed} {
		if value != "" {
			headers++
			bytes += len(value)
		}
	}
	return headers, bytes
}

// document writes all but the facts, which come last.
func (w *headerWriter) document(d *DocumentHeaders, in *kgo.Record) {
	w.optional(HeaderFeed, d.Feed)
	w.ifItFits(HeaderEnvelope, d.Envelope, in.Headers)
}

// isLaterVersion reports whether the record is a correction with a key that names its document.
// The ledger passes no correction whose row lacks such a key.
func (f *Decision) isLaterVersion() bool {
	if !ledger.IsCorrection(f.Verdict, f.Reason) {
		return false
	}
	if repeated := f.Entry.RepeatedID; repeated != [16]byte{} {
		return repeated != f.Origin.ID()
	}
	return ledger.NamesDocument(f.Key) || slices.ContainsFunc(f.Aliases, func(k ledger.Key) bool { return ledger.NamesDocument(k.Key) })
}
