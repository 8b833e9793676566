package rules

import (
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
)

// Bounds of a window (docs/glossary.md), and what applies where no rule sets one.
const (
	MinWindow     = time.Second
	MaxWindow     = 400 * setting.Day
	DefaultWindow = 30 * setting.Day

	interchangeWindow = 60 * setting.Day
	ublWindow         = 90 * setting.Day
	moneyWindow       = 180 * setting.Day // under the preset
)

// The values of entry: which ingress may register a flow's keys.
const (
	EntryAuto  = "auto" // whichever is used first
	EntryKafka = "kafka"
	EntryAPI   = "api"
	EntryBoth  = "both"
)

// The values of durability, which applies to API responses.
const (
	DurabilityStrict = "strict" // PostgreSQL has it
	DurabilityFast   = "fast"   // Redis has it
)

// The values of mode and payload.
const (
	ModeEnforce = "enforce"
	ModeObserve = "observe"
	PayloadFull = "full"
	PayloadNone = "none"
)

// The values of on_drift.
const (
	OnDriftReview = "review"
	OnDriftDrop   = "drop"
	OnDriftPass   = "pass"
)

// Setting is an optional value of a rule and its source.
type Setting[T any] struct {
	Value T
	Set   bool
	At    setting.Place
}

// Rule is one entry of `flows`. Match and Key say what it applies to; every
// other field it may set or leave to a later rule.
type Rule struct {
	Path string        // flows[4]; "" of a built-in rule
	At   setting.Place // where the rule begins

	Match Setting[string] // glob on tenant:flow
	Key   Setting[string] // glob on the extracted key, before with_date is appended

	Mode       Setting[string]        // enforce
	Entry      Setting[string]        // auto
	Extractors Setting[[]string]      // chain, first key wins
	Aliases    Setting[[]string]      // extractors of further keys, at most ledger.MaxAliases; none
	Namespace  Setting[string]        // key space of several flows of a tenant
	Hash       Setting[string]        // body; raw before key version 3
	HashIgnore Setting[[]string]      // JSON pointers or XML paths that the hash leaves out
	Window     Setting[time.Duration] // whole seconds, MinWindow to MaxWindow
	TTLMax     Setting[time.Duration] // MaxWindow
	Lenient    Setting[bool]          // false
	WithDate   Setting[bool]          // put the interchange date into the key
	Durability Setting[string]        // strict
	Payload    Setting[string]        // full
	OnDrift    Setting[string]        // review

	DocumentClasses Setting[[]string] // none; each item is TYPE=CLASS

	WindowClock Setting[string]        // ledger
	PurgeAfter  Setting[time.Duration] // 0, which is never

	OnMissingKey Setting[string] // invalid

	// Extractor options; see msgkey.Options.
	Sellers      Setting[[]string] // kinds of seller identifiers, in order
	Scheme       Setting[string]   // format
	CXMLOrder    Setting[bool]     // false
	MessageLevel Setting[string]   // interchange
	JSONPointers Setting[[]string] // RFC 6901
	XMLPaths     Setting[[]string] // local names from the root
	FilePattern  Setting[string]   // RE2 with capture groups
	OFTP1        Setting[bool]     // false
	KeyHeaders   Setting[[]string] // header names
	RecordKey    Setting[bool]     // false
	InvoiceDate  Setting[string]   // day
}

// Builtin returns the rules that follow the user's unless builtin_rules is false.
func Builtin() []Rule { return builtinOf(msgkey.CurrentVersion()) }

func builtinOf(v msgkey.Version) []Rule {
	type keyWindow struct {
		key    string
		window time.Duration
	}
	windows := []keyWindow{
		{"as2:*", 7 * setting.Day},
		{"as4:*", 30 * setting.Day},
		{"edifact:*", interchangeWindow},
		{"x12:*", interchangeWindow},
		{"{ubl,cii,inv}:*", ublWindow},
		{"{fatturapa,ksef}:*", 90 * setting.Day},
	}
	chains := []struct {
		match               string
		extractors, aliases []string
	}{
		{"*:as2*", []string{msgkey.Header, msgkey.EDIFACT, msgkey.X12, msgkey.UBL, msgkey.CII, msgkey.AS2}, nil},
		{"*:as4*", []string{msgkey.Header, msgkey.UBL, msgkey.CII, msgkey.SBDH, msgkey.AS4}, nil},
		{"*:peppol*", []string{msgkey.Header, msgkey.UBL, msgkey.CII, msgkey.SBDH}, []string{msgkey.SBDH}},
	}
	if v >= msgkey.Version2 { // every transport carries every payload format
		chains[0].extractors = []string{msgkey.Header, msgkey.Auto, msgkey.AS2}
		chains[1].extractors = []string{msgkey.Header, msgkey.Auto, msgkey.AS4}
		chains[2].extractors = []string{msgkey.Header, msgkey.Auto}
	}
	if v >= msgkey.Version3 { // most documents are invoices
		windows = append(windows, keyWindow{docalias.Prefix + "*", 90 * setting.Day})
	}
	rules := make([]Rule, 0, len(windows)+len(chains)+1)
	for _, w := range windows {
		rules = append(rules, Rule{Match: builtin("*:*"), Key: builtin(w.key), Window: builtin(w.window)})
	}
	for _, c := range chains {
		r := Rule{Match: builtin(c.match), Extractors: builtin(c.extractors)}
		if c.aliases != nil {
			r.Aliases = builtin(c.aliases)
		}
		rules = append(rules, r)
	}
	last := defaults(v)
	last.Match = builtin("*:*")
	rules = append(rules, last)
	for i := range rules {
		rules[i].At = builtinPlace()
	}
	return rules
}

// defaults returns the final fallback rule, which sets everything.
func defaults(v msgkey.Version) Rule {
	return Rule{
		At:         builtinPlace(),
		Mode:       builtin(ModeEnforce),
		Entry:      builtin(EntryAuto),
		Extractors: builtin([]string{msgkey.Header, msgkey.Auto}),
		Aliases:    builtin([]string(nil)),
		Namespace:  builtin(""),
		Hash:       builtin(defaultHash(v)),
		HashIgnore: builtin([]string(nil)),
		Window:     builtin(DefaultWindow),
		TTLMax:     builtin(MaxWindow),
		Lenient:    builtin(false),
		WithDate:   builtin(false),
		Durability: builtin(DurabilityStrict),
		Payload:    builtin(PayloadFull),
		OnDrift:    builtin(OnDriftReview),

		DocumentClasses: builtin([]string(nil)),

		WindowClock: builtin(ClockLedger),
		PurgeAfter:  builtin(time.Duration(0)),

		OnMissingKey: builtin(OnMissingKeyInvalid),

		Sellers:      builtin(sellers(v)),
		Scheme:       builtin(SchemeFormat),
		CXMLOrder:    builtin(false),
		MessageLevel: builtin(LevelInterchange),
		JSONPointers: builtin([]string(nil)),
		XMLPaths:     builtin([]string(nil)),
		FilePattern:  builtin(""),
		OFTP1:        builtin(false),
		KeyHeaders:   builtin([]string(nil)),
		RecordKey:    builtin(false),
		InvoiceDate:  builtin(string(msgkey.InvoiceDay)),
	}
}

func defaultHash(v msgkey.Version) string {
	if v < msgkey.Version3 {
		return msgkey.HashRaw
	}
	return msgkey.HashBody
}

func builtinPlace() setting.Place { return setting.Place{Name: "built in"} }

func builtin[T any](value T) Setting[T] {
	return Setting[T]{Value: value, Set: true, At: builtinPlace()}
}
