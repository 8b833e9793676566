package idcheck

import (
	"slices"
	"strings"

	"dedupledger/internal/keys/changed"
	"dedupledger/internal/keys/rules"
)

// These checks find IDs that lose messages.

// eachHeld visits the held records with their first copies.
func (t *trial) eachHeld(visit func(first, repeat int)) {
	firsts := map[[2]string]int{}
	for i, f := range t.fates {
		key := [2]string{t.records[i].scope, f.key}
		first, known := firsts[key]
		switch {
		case f.outcome == delivered:
			firsts[key] = i
		case f.outcome == held && known:
			visit(first, i)
		}
	}
}

// difference has the fields in which a held record differs from its first copy.
type difference struct {
	isRetry  bool
	content  []string
	doubtful []string // times and fresh fields
}

func (t *trial) compare(first, repeat int) (d difference) {
	was := &t.records[first]
	is := &t.records[repeat]
	for _, field := range was.differences(is) {
		_, inFirst := was.fields[field]
		switch class := t.columns[field].class; {
		case class == counter:
			d.isRetry = true
		case class == transport, t.reads(field):
		case inValue(field) && (t.fates[repeat].sameValue || changed.IsIgnored(field, is.ignored)):
		case strings.HasPrefix(field, header) && !inFirst: // added on the way, as by a retry topic
		case class == content:
			d.content = append(d.content, field)
		default:
			d.doubtful = append(d.doubtful, field)
		}
	}
	return d
}

// heldEvents refuses an ID whose held records look like messages of their own.
func (t *trial) heldEvents() *Refusal {
	var envelopes, values, doubtful evidence
	variants := map[[2]string]bool{}
	t.eachHeld(func(first, repeat int) {
		was := &t.records[first]
		is := &t.records[repeat]
		d := t.compare(first, repeat)
		variant := [2]string{was.address, is.digest(slices.Concat(d.content, d.doubtful))}
		if len(d.content) > 0 {
			variant[1] = is.digest(d.content)
		}

		switch {
		case d.isRetry, variants[variant]:
			return
		case slices.ContainsFunc(d.content, inValue):
			values.add(was, is, slices.Concat(d.content, d.doubtful))
		case len(d.content) > 0:
			envelopes.add(was, is, d.content)
		case len(d.doubtful) > 0:
			doubtful.add(was, is, d.doubtful)
		}
		variants[variant] = true
	})

	all := len(t.records)
	switch {
	case envelopes.count > 0:
		return envelopes.refusal(OtherEnvelope, all, "would be held as resends, although a header or the record key tells them from their first copy")
	case t.isMany(values.count):
		return values.refusal(OtherValue, all, "would be held although they have other content than their first copy, so the ID may be an entity's")
	case doubtful.count > t.count(delivered):
		return doubtful.refusal(MostlyHeld, all, "would be held although they have a time or an ID of their own, which is more than would be delivered")
	}
	return nil
}

// changesBack finds an entity that returns to an earlier state, as in open, shut, open. Nothing tells
// that from a late retry if the records have no time and no ID.
func (t *trial) changesBack() *Refusal {
	if !t.has(recordKey) || len(t.parts) == 1 || t.identifiesEvents() {
		return nil
	}

	// replacedBy has the next delivered record of each one's record key.
	replacedBy := map[int]int{}
	latest := map[string]int{}
	for i := range t.records {
		r := &t.records[i]
		if t.fates[i].outcome != delivered || r.fields[recordKey] == "" {
			continue
		}
		entity := r.digest([]string{recordKey})
		if before, known := latest[entity]; known {
			replacedBy[before] = i
		}
		latest[entity] = i
	}

	var returns evidence
	t.eachHeld(func(first, repeat int) {
		if next, replaced := replacedBy[first]; replaced && next < repeat && !t.compare(first, repeat).isRetry {
			returns.add(&t.records[next], &t.records[repeat], t.records[next].differences(&t.records[repeat]))
		}
	})
	if !t.isMany(returns.count) {
		return nil
	}
	return returns.refusal(ChangeBack, len(t.records), "would be held although they follow a newer value of their record key, so the consumer would keep the wrong state")
}

// identifiesEvents reports whether the ID has a time, or a field that is named or formed like an ID.
func (t *trial) identifiesEvents() bool {
	for field, c := range t.columns {
		isRead := t.reads(field) || t.has(rules.IDContent) && inValue(field)
		isOpaque := field == wholeValue
		if isRead && field != recordKey && (isOpaque || c.class == timestamp || IsNamedLikeID(field) || c.all(token)) {
			return true
		}
	}
	return false
}
