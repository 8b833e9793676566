package rules

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
)

// Text is one setting of a rule as the configuration writes it.
type Text struct {
	Name  string // window
	Shape setting.Shape
	Value string   // of a Scalar
	Items []string // of a List
	At    setting.Place
}

// Texts returns the rule's settings in documentation order, starting with match and key.
func (r *Rule) Texts() []Text {
	var set []Text
	for _, t := range r.all() {
		if t.set {
			set = append(set, t.Text)
		}
	}
	return set
}

type optionalText struct {
	Text
	set bool
}

// all is every setting of the rule, set or not.
func (r *Rule) all() []optionalText {
	return []optionalText{
		stringSetting("match", r.Match), stringSetting("key", r.Key),
		stringSetting("mode", r.Mode), stringSetting("entry", r.Entry),
		listSetting("extractors", r.Extractors), listSetting("aliases", r.Aliases),
		stringSetting("namespace", r.Namespace), stringSetting("hash", r.Hash), listSetting("hash_ignore", r.HashIgnore),
		durationSetting("window", r.Window), durationSetting("ttl_max", r.TTLMax),
		boolSetting("lenient", r.Lenient), boolSetting("with_date", r.WithDate),
		stringSetting("durability", r.Durability), stringSetting("payload", r.Payload), stringSetting("on_drift", r.OnDrift),
		listSetting("document_classes", r.DocumentClasses), stringSetting("window_clock", r.WindowClock), purgeSetting(r.PurgeAfter),
		listSetting("sellers", r.Sellers), stringSetting("scheme", r.Scheme), boolSetting("cxml_order", r.CXMLOrder),
		stringSetting("message_level", r.MessageLevel), listSetting("json_pointers", r.JSONPointers),
		stringSetting("file_pattern", r.FilePattern), boolSetting("oftp1", r.OFTP1), listSetting("xml_paths", r.XMLPaths),
		listSetting("key_headers", r.KeyHeaders), boolSetting("with_record_key", r.RecordKey),
		stringSetting("invoice_date", r.InvoiceDate), stringSetting("on_missing_key", r.OnMissingKey),
	}
}

func stringSetting(name string, s Setting[string]) optionalText {
	return optionalText{Text{Name: name, Shape: setting.Scalar, Value: s.Value, At: s.At}, s.Set}
}

func listSetting(name string, s Setting[[]string]) optionalText {
	return optionalText{Text{Name: name, Shape: setting.List, Items: s.Value, At: s.At}, s.Set}
}

func durationSetting(name string, s Setting[time.Duration]) optionalText {
	return stringSetting(name, Setting[string]{setting.FormatDuration(s.Value), s.Set, s.At})
}

func boolSetting(name string, s Setting[bool]) optionalText {
	return stringSetting(name, Setting[string]{strconv.FormatBool(s.Value), s.Set, s.At})
}

// DescribeID says where the flow finds a record's ID, in the words of topics.ids as far as it has them.
func (f *Flow) DescribeID() string {
	var places []string
	if f.ownKeys {
		places = append(places, "a document's number")
	}
	for _, extractor := range f.Extractors {
		places = append(places, f.describeExtractor(extractor))
	}
	if f.takesUnknownFiles() && !f.refusesUnkeyed {
		places = append(places, "the whole value")
	}
	return strings.Join(places, " or ")
}

func (f *Flow) describeExtractor(extractor string) string {
	id := ID{Extractor: extractor, Fields: f.with.JSONPointers}
	if extractor == msgkey.Headers {
		id.Fields = f.with.KeyHeaders
	}

	switch {
	case extractor == msgkey.Auto:
		return "a known format's envelope"
	case extractor == msgkey.RecordKey:
		return "record-key"
	case f.with.WithRecordKey && slices.Contains(readersOf("with_record_key"), extractor):
		return "record-key," + id.String()
	}
	return cmp.Or(id.String(), extractor)
}

// Explained is one setting of a flow and the rules that decide it.
type Explained struct {
	Name string
	// Choices are in order of precedence. The last one matches every key.
	Choices []Choice
}

// Choice is a value and the rule that it comes from.
type Choice struct {
	Text
	Rule *Rule // applies only to some keys if Key is set
}

// Explain returns each setting of a tenant:flow with the rule that sets it, or false if no
// rule matches. Given a full key (without the with_date suffix), each setting has one
// choice. Otherwise it has one per key-specific rule, plus the fallback.
func (s *Set) Explain(scope, key string) ([]Explained, bool) { return s.ExplainOn("", scope, key) }

// ExplainOn is Explain for the records of a raw topic, which may be "".
func (s *Set) ExplainOn(topic, scope, key string) ([]Explained, bool) {
	s = s.inUse()
	f, known := s.flowOn(topic, []byte(scope))
	if !known {
		return nil, false
	}
	const applies = 2 // skip match and key, which only select
	var rules []*compiled
	var texts [][]optionalText // by rule
	if f.Listed {
		entry := f.entryAsRule()
		rules = append(rules, entry)
		texts = append(texts, entry.all()[applies:])
	}
	for i := range s.rules {
		r := &s.rules[i]
		isFormatsWindow := r.keyed && r.At == builtinPlace()
		if f.Listed && isFormatsWindow {
			continue
		}
		if i == len(s.rules)-1 || r.match.match(scope) {
			rules = append(rules, r)
			texts = append(texts, r.all()[applies:])
		}
	}
	if at := slices.IndexFunc(rules, func(r *compiled) bool { return r.At == builtinPlace() }); f.ownKeys && at >= 0 {
		for _, r := range slices.Backward(f.documentWindows(key)) {
			rules, texts = slices.Insert(rules, at, r), slices.Insert(texts, at, r.all()[applies:])
		}
	}
	explained := make([]Explained, len(texts[0]))
	for nth := range explained {
		e := &explained[nth]
		e.Name = texts[0][nth].Name
		for i, r := range rules { // up to the first that matches all keys or the given key
			t := texts[i][nth]
			if !t.set {
				continue
			}
			if forOtherKeys := r.keyed && key != "" && !s.selects(r, t.Name, key); forOtherKeys {
				continue
			}
			choice := f.choiceOf(t.Text, &r.Rule)
			if r.keyed && key == "" && choice.Rule == f.entry { // it shows with the rule for all keys
				continue
			}
			e.Choices = append(e.Choices, choice)
			if !r.keyed || key != "" {
				break
			}
		}
	}
	if f.Listed {
		explained = slices.DeleteFunc(explained, func(e Explained) bool { return slices.Contains(documentSettings(), e.Name) })
	}
	return explained, true
}

// documentSettings say how files are read, so they have no effect on a listed topic.
func documentSettings() []string {
	return []string{
		"aliases", "lenient", "with_date", "document_classes", "sellers", "scheme", "cxml_order", "message_level",
		"file_pattern", "oftp1", "xml_paths", "invoice_date",
	}
}

// choiceOf returns a rule's setting, or the member of the topic's entry that takes its place.
func (f *Flow) choiceOf(t Text, r *Rule) Choice {
	if f.entry == nil || !r.yieldsToEntry() {
		return Choice{t, r}
	}
	for _, member := range f.entry.Texts() {
		if member.Name == t.Name {
			return Choice{member, f.entry}
		}
	}
	return Choice{t, r}
}

// entryAsRule describes the entry of a listed topic as a rule, which precedes all others.
func (f *Flow) entryAsRule() *compiled {
	at := f.set.idsAt
	list := func(items []string) Setting[[]string] { return Setting[[]string]{items, true, at} }

	return &compiled{&checkedRule{
		Path: idsPath, At: at, Match: Setting[string]{AllScopes, true, at},
		Extractors:   list(f.Extractors),
		Aliases:      list(nil),
		JSONPointers: list(f.with.JSONPointers),
		KeyHeaders:   list(f.with.KeyHeaders),
		RecordKey:    Setting[bool]{f.with.AnyRecordKey, true, at},
	}}
}

// documentWindows describes documentWindow as rules, which precede the built-in ones. No glob can tell a document's class.
func (f *Flow) documentWindows(key string) []*compiled {
	rule := func(keys string, window time.Duration) *compiled {
		r := Rule{Match: builtin("*:*"), Key: builtin(keys), Window: builtin(window)}
		return &compiled{&checkedRule{Rule: r, keyed: key == ""}}
	}
	if key == "" {
		return []*compiled{rule("numbered invoices and payments", moneyWindow), rule("other numbered EDIFACT and X12", interchangeWindow)}
	}
	if ledger.IsDocumentKey(key) {
		return []*compiled{rule("its class", f.Imported(key).Window)}
	}
	return nil
}

// selects reports whether a rule's key glob matches a full key, for one of its settings.
func (s *Set) selects(r *compiled, name, key string) bool {
	stored := s.version.Shorten(key)
	if s.seesStoredKey(name) {
		return r.key.match(stored)
	}
	matchesHashed := r.namesHashedKeys() && r.key.match(stored)
	return r.key.match(key) || matchesHashed
}
