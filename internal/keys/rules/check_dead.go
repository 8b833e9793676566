package rules

import (
	"slices"
	"strings"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
)

// deadSettings warns of each setting of r that none of its flows uses. A default value
// changes nothing anywhere, so it needs no warning.
func (s *Set) deadSettings(r *compiled) (warnings setting.Problems) {
	chain, aliases := s.possible(r, extractorsOf), s.possible(r, aliasesOf)
	standard := s.rules[len(s.rules)-1].all()
	for i, t := range r.all() {
		hasDefaultItems := len(t.Items) == 0 || slices.Equal(t.Items, standard[i].Items)
		isDefault := t.Value == standard[i].Value && hasDefaultItems
		if !t.set || isDefault {
			continue
		}
		if why := r.unused(t.Name, chain, aliases); why != "" {
			warnings = append(warnings, setting.Problem{At: t.At, Path: r.Path + "." + t.Name, Why: "has no effect: " + why})
		}
	}
	return warnings
}

// possible returns every extractor that a list can have in a flow of r.
func (s *Set) possible(r *compiled, list func(*Rule) Setting[[]string]) (names []string) {
	for i := range s.rules {
		o := &s.rules[i]
		if !list(&o.Rule).Set {
			continue
		}
		if isDefaults := i == len(s.rules)-1; !isDefaults && !o.match.overlaps(r.match) {
			continue
		}
		if names = append(names, list(&o.Rule).Value...); o.match.covers(r.match) {
			break
		}
	}
	return names
}

// unused says why a setting of r does nothing with these extractors, or returns "".
func (r *Rule) unused(name string, chain, aliases []string) string {
	all, needed := slices.Concat(chain, aliases), readersOf(name)
	only := func(names ...string) bool {
		return !slices.ContainsFunc(chain, func(x string) bool { return !slices.Contains(names, x) })
	}
	switch {
	case needed != nil && !slices.ContainsFunc(needed, func(x string) bool { return position(all, x) >= 0 }):
		return "the flow has none of the extractors that read it: " + strings.Join(needed, ", ")
	case name == "document_classes" && !slices.Contains(aliases, msgkey.Document):
		return "the flow lacks the alias document"
	case r.Entry.Value == EntryAPI && (name == "payload" || name == "on_missing_key"):
		return "it applies to Kafka records, and the flow has entry: api"
	case r.Entry.Value == EntryKafka && name == "ttl_max":
		return "it applies to API requests, and the flow has entry: kafka"
	case only(msgkey.Debezium) && (name == "hash" || name == "hash_ignore" || name == "on_drift"):
		return "debezium gives each change its own key, and knows the fields that a restart alters; remove it"
	case name == "hash" && only(msgkey.Content) && len(aliases) == 0 && !r.HashIgnore.Set:
		return "content compares the bytes, unless hash_ignore names what to leave out"
	case name == "hash_ignore" && only(msgkey.EDIFACT, msgkey.X12, msgkey.HL7, msgkey.Tradacoms, msgkey.VDA, msgkey.Document):
		return "it leaves out paths of JSON and XML, and the flow reads neither"
	case name == "hash_ignore" && slices.Contains(all, msgkey.Content) && len(r.Aliases.Value) == ledger.MaxAliases:
		return "content needs a free alias for it, and the flow uses both; remove one"
	}
	return ""
}

// readersOf returns the extractors that use a setting, or nil if it is not theirs.
func readersOf(name string) []string {
	return map[string][]string{
		"json_pointers":   {msgkey.JSON},
		"xml_paths":       {msgkey.XML},
		"key_headers":     {msgkey.Headers},
		"with_record_key": {msgkey.JSON, msgkey.Headers, msgkey.Content},
		"file_pattern":    {msgkey.SFTP},
		"oftp1":           {msgkey.OFTP2},
		"cxml_order":      {msgkey.CXML},
		"sellers":         {msgkey.UBL, msgkey.CII},
		"scheme":          {msgkey.UBL, msgkey.CII},
		"invoice_date":    {msgkey.UBL, msgkey.CII, msgkey.FatturaPA, msgkey.KSeF},
		"message_level":   {msgkey.EDIFACT, msgkey.X12},
		"with_date":       slices.DeleteFunc(msgkey.Names(), func(x string) bool { return !msgkey.SupportsDate(x) }),
		"lenient": {
			msgkey.EDIFACT, msgkey.X12, msgkey.Document, msgkey.AS4, msgkey.HL7, msgkey.FatturaPA, msgkey.Tradacoms, msgkey.VDA,
		},
	}[name]
}
