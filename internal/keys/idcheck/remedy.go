package idcheck

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"dedupledger/internal/keys/changed"
	"dedupledger/internal/keys/rules"
)

// Remedy is a change under which the sample passes. It is empty if none was found.
type Remedy struct {
	ID     string   `json:"id,omitempty"`     // the whole new ID
	Tenant string   `json:"tenant,omitempty"` // none, if the ID loses its record key
	Ignore []string `json:"hashIgnore,omitempty"`
}

// String is up to two sentences. hash_ignore comes first, because an ID with those fields delivers every retry.
func (r *Remedy) String() string {
	var change string
	switch {
	case r.Tenant == noTenant:
		change = "ID " + r.ID + " without the record key would pass (--tenant none)."
	case r.Tenant != "":
		change = "tenant " + r.Tenant + " would pass."
	case r.ID != "":
		change = "ID " + r.ID + " would pass."
	}

	var sentences []string
	start := "The "
	if len(r.Ignore) > 0 {
		sentences = append(sentences, "If they are retries, "+r.IgnoreSetting()+" in the rule of their flow would pass.")
		start = "Only if each is a message of its own, the "
	}
	if change != "" {
		sentences = append(sentences, start+change)
	}
	return strings.Join(sentences, " ")
}

// IgnoreSetting is Ignore as a rule spells it.
func (r *Remedy) IgnoreSetting() string { return "hash_ignore: [" + strings.Join(r.Ignore, ", ") + "]" }

// maxRemedies bounds the IDs that are tried.
const maxRemedies = 24

func (t *trial) remedy(r *Refusal) (found Remedy) {
	if t.has(debezium) {
		return found
	}
	if r.Cause == MostlyHeld && !slices.ContainsFunc(r.Fields, func(field string) bool { return !strings.HasPrefix(field, "/") || !Typable(field) }) {
		found.Ignore = r.Fields
	}
	if tenant := t.namedTenant(); t.topic.Tenant == noTenant && slices.Contains(r.Fields, tenant) && t.passesWith(tenant) {
		found.Tenant = tenant
		return found
	}

	candidates := t.candidates(r)
	for _, parts := range candidates[:min(len(candidates), maxRemedies)] {
		if other := t.under(parts); other.refusal() == nil && other.count(deadLetter) <= t.count(deadLetter) {
			found.ID = strings.Join(parts, ",")
			if t.has(recordKey) && !other.has(recordKey) && t.topic.Tenant == noTenant {
				found.Tenant = noTenant
			}
			break
		}
	}
	return found
}

// passesWith reports whether the sample passes if a field tells the scopes apart.
func (t *trial) passesWith(tenant string) bool {
	other := &trial{Sample: t.Sample, topic: t.topic, parts: append(slices.Clone(t.parts), tenant)}
	other.judge(func(i int) string {
		if t.fates[i].key == "" {
			return ""
		}
		return t.fates[i].key + itemSeparator + t.records[i].part(tenant)
	})
	return other.refusal() == nil
}

// candidates returns other IDs, the best first.
func (t *trial) candidates(r *Refusal) [][]string {
	switch r.Cause {
	case PartOfEvent:
		return [][]string{slices.Concat([]string{t.sourceOfEvent()}, t.parts)}
	case Tracing, DeadLetters, Unfiltered, Changelog:
		return t.replacements(slices.DeleteFunc(slices.Sorted(maps.Keys(t.columns)), func(field string) bool {
			isMistyped := slices.ContainsFunc(t.parts, func(part string) bool { return field != part && strings.EqualFold(field, part) })
			return !isMistyped && !IsMessageID(field)
		}))
	case RetriesPass:
		return t.lastingIDs(r)
	default:
		ownIDs := slices.DeleteFunc(slices.Clone(r.Fields), func(field string) bool {
			c := t.columns[field]
			return !IsMessageID(field) && (c.class != content || !c.all(token) || len(c.distinct) <= t.count(delivered))
		})
		return slices.Concat(t.replacements(ownIDs), t.extensions(r.Fields))
	}
}

// replacements returns each field as an ID. The record key stays a part, if it is one.
func (t *trial) replacements(fields []string) (ids [][]string) {
	for _, field := range fields {
		if field == recordKey || field != rules.IDContent && !t.canBePart(field) {
			continue
		}
		id := []string{field}
		if t.has(recordKey) {
			id = append(id, recordKey)
		}
		ids = append(ids, id)
	}
	return ids
}

// extensions adds each field to the ID. One with few values, such as a type or a channel, comes first,
// because it is least likely to be new in a retry.
func (t *trial) extensions(fields []string) (ids [][]string) {
	fields = slices.DeleteFunc(slices.Clone(fields), func(field string) bool { return !t.canBePart(field) })
	slices.SortStableFunc(fields, func(a, b string) int { return cmp.Compare(len(t.columns[a].distinct), len(t.columns[b].distinct)) })
	for _, field := range fields {
		switch {
		case !t.isOfFields() && (field != recordKey || !t.has(rules.IDContent)):
		case inValue(field):
			ids = append(ids, slices.Concat([]string{field}, t.parts))
		default:
			ids = append(ids, slices.Concat(t.parts, []string{field}))
		}
	}
	return ids
}

// lastingIDs returns the IDs that lack what is new in each attempt.
func (t *trial) lastingIDs(r *Refusal) (ids [][]string) {
	lasting := slices.DeleteFunc(slices.Clone(t.parts), func(part string) bool {
		return slices.ContainsFunc(r.Fields, func(field string) bool { return isPart(field, part) })
	})
	if len(lasting) < len(t.parts) && slices.ContainsFunc(lasting, func(part string) bool { return part != recordKey }) {
		ids = append(ids, lasting)
	}
	for _, id := range t.replacements(append(slices.Clone(r.shared), rules.IDContent)) {
		ids = append(ids, id, id[:1])
	}
	return ids
}

// isOfFields reports whether the ID names its fields, so that another can join them.
func (t *trial) isOfFields() bool {
	return !slices.ContainsFunc(t.parts, func(part string) bool {
		return part != recordKey && !strings.HasPrefix(part, "/") && !strings.HasPrefix(part, header)
	})
}

func (t *trial) canBePart(field string) bool {
	isPointer := strings.HasPrefix(field, "/") && !slices.Contains(strings.Split(field, "/"), "*") && t.records[0].isJSON
	return Typable(field) && (isPointer || !inValue(field))
}

// under judges the sample by another ID. That ignores windows, which only let more pass.
func (t *trial) under(parts []string) *trial {
	other := &trial{Sample: t.Sample, topic: t.topic, parts: parts}
	other.judge(func(i int) string { return t.records[i].keyOf(parts) })
	return other
}

func (t *trial) judge(keyOf func(record int) string) {
	known := map[[2]string]bool{}
	for i := range t.records {
		f := fate{key: keyOf(i)}
		scoped := [2]string{t.records[i].scope, f.key}
		switch {
		case f.key == "":
			f.outcome = deadLetter
		case known[scoped]:
			f.outcome = held
		}
		known[scoped] = true
		t.fates = append(t.fates, f)
	}
}

// keyOf returns "" if the record lacks a part. A null record key adds nothing.
func (r *record) keyOf(parts []string) string {
	var values []string
	for _, part := range parts {
		value := r.part(part)
		switch {
		case part == rules.IDContent:
			value = r.digest(slices.DeleteFunc(r.names(), func(field string) bool { return !inValue(field) || changed.IsIgnored(field, r.ignored) }))
		case part != recordKey && (value == "" || value == "null"):
			return ""
		}
		values = append(values, value)
	}
	return strings.Join(values, itemSeparator)
}

var (
	tenantField = regexp.MustCompile(`(^| )tenant( ?(id|uuid|guid|key|name|code))?$`)
	tenantName  = regexp.MustCompile(`^[A-Za-z0-9][\w.-]{0,39}$`)
)

// NamesTenant reports whether a field is called tenant.
func NamesTenant(field string) bool {
	name := strings.TrimPrefix(field, header)
	return strings.Contains(strings.ToLower(name), "tenant") && tenantField.MatchString(changed.Words(name)) && !AddedByUs(name)
}

// namedTenant returns the field that is called tenant, if most records have it.
func (t *trial) namedTenant() string {
	for _, field := range slices.Sorted(maps.Keys(t.columns)) {
		if NamesTenant(field) && t.mostHave(field) && t.canBePart(field) {
			return field
		}
	}
	return ""
}

// possibleTenant returns a header or the record key that is a part of the ID, and has a few names as its values.
func (t *trial) possibleTenant() string {
	for _, field := range slices.Sorted(maps.Keys(t.columns)) {
		c := t.columns[field]
		hasFewNames := len(c.distinct) > 1 && 4*len(c.distinct) <= len(c.values) && c.all(tenantName)
		if t.reads(field) && !inValue(field) && len(t.parts) > 1 && hasFewNames {
			return field
		}
	}
	return ""
}
