package idcheck

import (
	"slices"

	"dedupledger/internal/keys/changed"
)

// passedRetries refuses an ID that is new in each attempt. If over half of the records repeat
// another, they are rather events that are often equal.
func (t *trial) passedRetries() *Refusal {
	var repeats evidence
	firsts := map[string]int{}
	for i := range t.records {
		if t.fates[i].outcome != delivered {
			continue
		}
		r := &t.records[i]
		lasting := t.lastingFields(r)
		message := r.digest(lasting)
		first, known := firsts[message]
		if !known {
			firsts[message] = i
			continue
		}

		was := &t.records[first]
		differences := was.differences(r)
		ids := slices.DeleteFunc(slices.Clone(lasting), func(field string) bool { return !t.isMessageID(field) })
		sharesTime := slices.ContainsFunc(lasting, func(field string) bool { return t.columns[field].class == timestamp })
		isRetry := len(ids) > 0 || sharesTime || slices.Equal(differences, []string{recordKey})
		if isRetry && t.fates[first].key != t.fates[i].key { // with one key, it came after the window
			repeats.add(was, r, differences)
			repeats.example.shared = ids
		}
	}
	if !t.isMany(repeats.count) || 2*repeats.count > t.count(delivered) {
		return nil
	}
	return repeats.refusal(RetriesPass, len(t.records), "would be delivered although they look like retries, so a part of the ID may be new in each attempt")
}

// isMessageID also knows the ID beside the record key, which the user has called one.
func (t *trial) isMessageID(field string) bool {
	return IsMessageID(field) || field != recordKey && t.has(recordKey) && t.reads(field) && t.columns[field].all(token)
}

// lastingFields returns those that a retry of a record would repeat.
func (t *trial) lastingFields(r *record) []string {
	names := r.names()
	hasID := slices.ContainsFunc(names, func(field string) bool { return IsMessageID(field) && !t.reads(field) })
	return slices.DeleteFunc(names, func(field string) bool {
		switch c := t.columns[field]; {
		case t.reads(field):
			return c.neverRepeats()
		case c.class == timestamp:
			return hasID || c.neverRepeats()
		default:
			return c.class != content || changed.IsIgnored(field, r.ignored)
		}
	})
}
