package evidence

import (
	"slices"

	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/ledger"
)

// PrimaryKey returns another key whose history is the whole message's, or "". That is so if Key is
// an alias, or the control number of a copy that an alias has matched.
func (s *Source) PrimaryKey() (primary string) {
	for _, e := range slices.Backward(s.Events) {
		if e.Row != nil {
			return e.Row.AliasOf
		}
		if x := e.Record; x != nil && primary == "" && x.RowKey != s.Key && x.Reason != ledger.ReasonOtherDocument {
			primary = x.RowKey
		}
	}
	return primary
}

// otherDocuments returns a test for the copies that share only a control number or transport ID
// with their original. A repeat of such a copy has another reason code.
func (s *Source) otherDocuments() func(*ledger.RecordEvent) bool {
	keys := map[string]bool{}
	for _, e := range s.Events {
		if x := e.Record; x != nil && x.Reason == ledger.ReasonOtherDocument {
			keys[review.DocumentKey(x)] = true
		}
	}
	return func(x *ledger.RecordEvent) bool {
		return x != nil && x.Verdict == ledger.Drift && (x.Reason == ledger.ReasonOtherDocument || keys[review.DocumentKey(x)] && review.DocumentKey(x) != x.RowKey)
	}
}

// KeepOtherDocument makes Asked the subject if it is another document than its original. It reports
// whether Key has changed, whose history is then still to be added.
func (s *Source) KeepOtherDocument() bool {
	if !s.otherDocuments()(s.Asked) || review.DocumentNumbers(review.DocumentKey(s.Asked)) == nil || review.DocumentKey(s.Asked) == s.Key {
		return false
	}
	s.Key = review.DocumentKey(s.Asked)
	s.Events = slices.DeleteFunc(s.Events, func(e ledger.Event) bool {
		return e.Record == nil || review.DocumentKey(e.Record) != s.Key || e.Record.Key == s.Key // that history has these
	})
	return true
}

// describeOther is for a copy that was held under the number of another document.
func (c *arrival) describeOther(s *Source) {
	x := c.event.Record
	if c.foreign = review.DocumentKey(x) != s.Key; c.foreign {
		c.Result, c.Detail = "Another document", "It has its own number, "+review.Decoded(review.DocumentOf(x))+", and shares only the transmission's."
	} else {
		c.Result, c.Detail = heldResult, "It came under the transmission number "+review.Decoded(review.Document(x.RowKey))+", which another document had used."
	}
	c.Detail, c.before = c.Detail+" "+explain.Fate(x), nil
}

const heldResult = "Held"
