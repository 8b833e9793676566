package memledger

import "dedupledger/ledger"

// Met is where a record has been registered. It is empty for a record without a key.
type Met struct {
	Row   *Row // made, matched, or of the record's neighbor
	Key   int  // the index of the key that led to it
	First *Row // the first row that this key already had, in whichever window; or nil
}

// Register is dedup_register for one record. It overwrites res with what ledger.JudgeResult needs,
// and may change r as Match does.
func (m *Ledger) Register(r *ledger.Registration, res *ledger.Result) (met Met) {
	*res = ledger.Result{}
	if len(r.Keys) == 0 {
		return met
	}

	met.Row, met.Key = m.Match(r)
	met.First = m.first(&r.Keys[met.Key])
	if met.Row != nil {
		m.duplicate(met.Row, r, met.Key, res)
		return met
	}

	if neighbor, reason := m.neighborOf(r); neighbor != nil {
		met.Row = neighbor
		res.Entry = m.entry(neighbor, r)
		res.Drift = m.holdWithNeighbor(neighbor, r, reason)
		return met
	}

	met.Row = m.insert(r)
	res.Entry.Origin, res.Inserted = r.Origin, true
	return met
}

// duplicate fills in the result of a record whose nth key has found a row.
func (m *Ledger) duplicate(found *Row, r *ledger.Registration, nth int, res *ledger.Result) {
	res.Entry = m.entry(found, r)
	if nth > 0 || found.primary != m.digest(&r.Keys[0]).short() {
		res.Matched = r.Keys[nth].Key
	}

	switch {
	case res.Matched == "":
		res.Drift = m.afterWindow(found, r, m.onDrift(found, r, nth, res))
	case isSameInvoice(r, res) && m.otherRecipient(found, r):
		res.Drift = m.holdWithNeighbor(found, r, ledger.ReasonOtherRecipient)
	case isFile(r) && m.first(&r.Keys[nth]) == found: // and not by its transport ID
		res.Drift = m.sameContents(found, r)
	default:
		res.Drift = m.onDrift(found, r, nth, res)
	}
}

// Match is dedup_match_aliases. It returns the row of the first known key, and that key's index.
// A later key takes precedence if only its message has the record's payload, and otherwise the
// alias document does. It may change r; see meetIssuers.
func (m *Ledger) Match(r *ledger.Registration) (found *Row, nth int) {
	m.meetIssuers(r)
	keys := r.MatchingKeys()
	if found, nth = m.Find(r, keys); found == nil {
		return m.rowOfTransfer(r), 0
	}
	if nth == len(keys)-1 || m.hasPayload(found, r) {
		return found, nth
	}
	for i := nth + 1; i < len(keys); i++ {
		if other, _ := m.Find(r, r.Keys[i:i+1]); other != nil && m.hasPayload(other, r) {
			return other, i
		} else if other != nil && other != found && isDocument(r.Keys[i]) {
			found, nth = other, i
		}
	}
	return found, nth
}

// Grows reports whether registering r may increase Size.
func (m *Ledger) Grows(r *ledger.Registration) bool {
	found, nth := m.Find(r, r.MatchingKeys())
	mayDeliverChanges := r.OnDrift.Passes() || r.Observe || r.Document.Kind != ""
	return len(r.Keys) > 0 && (found == nil || nth > 0 || mayDeliverChanges)
}
