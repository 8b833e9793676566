package rules

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/doctype"
	"dedupledger/topics"
)

// maxRules bounds memory: each cached scope holds one bit per rule.
const maxRules = 4096

// Set is a compiled list of rules. It is safe for concurrent use.
type Set struct {
	rules   []compiled // in order, ending with the defaults
	flows   cache[*Flow]
	readers *readers

	ids         idTexts
	idsAt       setting.Place
	listedFlows cache[*Flow] // by scope and entry
	routing     func() *topics.Entries

	ignoresInvalid bool // set by Follow; see key_missing.go

	// The first flow builds these, because most replaced sets never get a record.
	keysIndexed sync.Once
	keys        prefixIndex
	grams       *gramIndex

	types       []*scopedType
	recentTypes atomic.Pointer[map[string]time.Time] // set by Follow
	formerTypes []replacedSet                        // likewise: the replaced rules that declare types
	movesTypes  bool                                 // a rule has one in document_classes

	version     msgkey.Version
	changedKeys *changedKeys // set by Follow; nil if no rule with key has changed

	preset          Preset
	modes           []int // the rules without key that set a mode
	keyedNamespaces bool  // a rule with key sets a namespace

	// These are set only for replaced rules that keepHolding applies to.
	active         *Set
	afterVersion3  bool
	observedShared bool // as in Replaced

	// These are set only by New.
	own          []Rule
	builtinRules bool
	versions     []*Set // from version 1 up to this set
	followed     atomic.Pointer[followed]

	shared  namespaces // that a flow with entry: both may feed
	claimed namespaces // that a flow with durability: fast may feed
}

// readers are compiled once for all flows with equal settings, in a set and in those that it has
// replaced. They are large and full of pointers, so copies would slow every tenant through the GC.
type readers struct {
	chains   cache[*chains]          // by extractors and their options
	catalogs cache[*doctype.Catalog] // by key version and types
	entries  cache[*Entry]           // by their text
}

// compiled is a pointer, so that replaced sets can share their rules.
type compiled struct{ *checkedRule }

type checkedRule struct {
	Rule
	match, key glob
	keyed      bool // applies only to keys that key matches
}

// New validates and compiles the user's rules, followed by Builtin if builtinRules is set.
// The error is setting.Problems.
func New(own []Rule, builtinRules bool) (*Set, error) { return Preset{}.New(own, builtinRules) }

// New is the function New under a preset.
func (p Preset) New(own []Rule, builtinRules bool) (*Set, error) {
	if len(own) > maxRules {
		return nil, setting.Problems{{
			At: own[maxRules].At, Path: "flows",
			Why: fmt.Sprintf("%d rules; at most %d. Combine partners in one rule with {a,b}", len(own), maxRules),
		}}
	}

	// Types are the same under every key version, and a hub can have hundreds.
	types, typeProblems := compileTypes(p.under(msgkey.CurrentVersion()).Types)
	var versions []*Set
	for v := msgkey.Version1; v <= msgkey.CurrentVersion(); v++ {
		s, problems := compileRules(source{own, builtinRules, p.under(v)}, v, types)
		if problems = slices.Concat(typeProblems, problems); len(problems) > 0 {
			return nil, problems
		}
		versions = append(versions, s)
	}
	if problems := p.checkTypes(own); len(problems) > 0 {
		return nil, problems
	}

	latest := versions[len(versions)-1]
	latest.own, latest.versions = own, versions
	latest.builtinRules = builtinRules
	return latest, nil
}

// under returns what a key version makes of the preset.
func (p Preset) under(v msgkey.Version) Preset {
	if !p.Hub {
		return Preset{}
	}
	if v < msgkey.Version6 {
		p.Formats = FormatsKnown
	}
	return p
}

func compileSet(own []Rule, builtinRules bool, v msgkey.Version, p Preset) (*Set, error) {
	p = p.under(v)
	types, typeProblems := compileTypes(p.Types)
	s, problems := compileRules(source{own, builtinRules, p}, v, types)
	if problems = slices.Concat(typeProblems, problems); len(problems) > 0 {
		return nil, problems
	}
	return s, nil
}

func compileRules(from source, v msgkey.Version, types []*scopedType) (*Set, setting.Problems) {
	var problems setting.Problems
	all := from.rules(v)
	s := &Set{version: v, preset: from.preset, types: types, readers: new(readers)}
	for i := range all {
		c := checker{rule: &all[i]}
		s.rules = append(s.rules, c.compile())
		problems = append(problems, c.problems...)
	}
	problems = append(problems, emptied(s.rules)...)
	problems = append(problems, fastEntryConflicts(s.rules)...)
	if len(problems) > 0 {
		return nil, problems
	}
	s.shared, s.claimed = shared(s.rules), namespacesOf(s.rules, (*Rule).IsFast)
	s.index()
	return s, nil
}

// index completes a set whose rules are compiled, and ends them with the defaults.
func (s *Set) index() {
	for i := range s.rules {
		if s.rules[i].Mode.Set && !s.rules[i].keyed {
			s.modes = append(s.modes, i)
		}
		s.movesTypes = s.movesTypes || slices.ContainsFunc(s.rules[i].DocumentClasses.Value, doctype.IsName)
		if s.rules[i].keyed && s.rules[i].Namespace.Set {
			s.keyedNamespaces = true
		}
	}

	last := s.preset.apply([]Rule{defaults(s.version)})[0]
	s.rules = append(s.rules, compiled{&checkedRule{Rule: last}})
}

func (s *Set) indexKeys() {
	keys := make([]glob, len(s.rules)-1) // without the defaults
	for i := range keys {
		keys[i] = s.rules[i].key
	}
	s.keys, s.grams = newKeyIndex(keys)
}

// Rules are the rules in use in order of precedence, the built-in ones included.
func (s *Set) Rules() []Rule {
	s = s.inUse()
	out := make([]Rule, len(s.rules)-1)
	for i := range out {
		out[i] = s.rules[i].Rule
	}
	return out
}

// Observing returns the rules in use with mode: observe, whose duplicates reach the clean topic.
func (s *Set) Observing() (out []Rule) {
	s = s.inUse()
	decided := map[[2]string]bool{} // an earlier rule with the same globs hides a later one
	for i := range s.rules {
		r, before := &s.rules[i].Rule, len(decided)
		if !r.Mode.Set {
			continue
		}
		patterns, _ := expand(r.Match.Value) // checked when the rules were compiled
		for _, p := range patterns {
			decided[[2]string{p, r.Key.Value}] = true
		}
		if r.Mode.Value == ModeObserve && len(decided) > before {
			out = append(out, *r)
		}
	}
	return out
}

// Windows returns the shortest and longest window that a record can get. The shortest leaves out
// rules that also set the records' clock, because lag does not affect them.
func (s *Set) Windows() (shortest, longest Setting[time.Duration]) {
	s = s.inUse()
	for i := range s.rules {
		r := &s.rules[i]
		if !r.Window.Set {
			continue
		}
		isShorter := !shortest.Set || r.Window.Value < shortest.Value
		if isShorter && r.WindowClock.Value != ClockRecord {
			shortest = r.Window
		}
		if s.preset.Hub && r.At == builtinPlace() && longest.Value < moneyWindow {
			longest = builtin(moneyWindow)
		}
		if r.Window.Value > longest.Value {
			longest = r.Window
		}
		if r.Match.Value == "*:*" && !r.keyed {
			break // nothing gets past this rule
		}
	}

	if own := s.shortestOfEntries(); own.Set && (!shortest.Set || own.Value < shortest.Value) {
		shortest = own
	}
	for _, text := range s.ids {
		if window := s.parsed(text).Window; window > longest.Value {
			longest = Setting[time.Duration]{window, true, s.idsAt}
		}
	}
	return shortest, longest
}

// Flow returns the settings of a tenant:flow, or false if no rule without key matches it.
// Records of such a flow are INVALID flow.unknown. Recent results are cached.
func (s *Set) Flow(scope string) (*Flow, bool) {
	var text [longestScope]byte
	return s.inUse().flowOf(append(text[:0], scope...))
}

// longestScope is two 40-byte parts and a colon.
const longestScope = 81

func (s *Set) flowOf(scope []byte) (*Flow, bool) {
	f := s.flows.get(scope, s.resolve)
	return f, f != nil
}

// resolve reads all rules for a scope; nil means that it is unknown.
func (s *Set) resolve(scope string) *Flow { return s.resolveWith(scope, nil) }

// resolveWith is resolve for a topic whose entry is listed, unless that is nil.
func (s *Set) resolveWith(scope string, listed *Entry) *Flow {
	s.keysIndexed.Do(s.indexKeys)

	f := &Flow{set: s, scope: scope, keyed: newBitset(len(s.rules)), hashed: newBitset(len(s.rules)), chosen: noneChosen()}
	chain, aliases, known, with, hash := unset, unset, false, noOptions(), hashRules{unset, unset}
	entry, durability, missing, windows := unset, unset, unset, windowRules{unset, unset}
	for i := range s.rules {
		r := &s.rules[i]
		if i < len(s.rules)-1 && !r.match.match(scope) {
			continue
		}
		if r.keyed && listed != nil && r.At == builtinPlace() { // the window of a format
			continue
		}
		if r.keyed {
			f.keyed.add(i)
			if r.namesHashedKeys() {
				f.hashed.add(i)
			}
			continue
		}
		known = known || i < len(s.rules)-1
		first(&chain, i, r.Extractors.Set)
		first(&aliases, i, r.Aliases.Set)
		hash.take(i, &r.Rule)
		first(&entry, i, r.Entry.Set)
		first(&durability, i, r.Durability.Set)
		windows.take(i, &r.Rule)
		first(&missing, i, r.OnMissingKey.Set)
		with.take(i, &r.Rule)
		f.chosen.take(i, &r.Rule)
	}
	if !known && (listed == nil || listed.Tenant == "") {
		return nil
	}
	f.Extractors, f.Aliases = s.rules[chain].Extractors.Value, s.rules[aliases].Aliases.Value
	f.Entry, f.Durability = s.rules[entry].Entry.Value, s.rules[durability].Durability.Value
	windows.apply(f, s.rules)
	f.with = with.of(s.rules)
	f.with.Version = s.version
	if listed != nil {
		f.applyEntry(listed, &s.rules[windows.clock].Rule)
	}

	settings := fmt.Appendf(nil, "%#v %q %q", f.with, f.Extractors, f.Aliases)
	shared := s.readers.chains.get(settings, func(string) *chains { return f.compileChains() })
	f.chain, f.aliases, f.formats, f.sbdh = shared.key, shared.aliases, shared.formats, shared.sbdh
	f.transports = shared.transports
	f.builtinExtractors = s.rules[chain].At == builtinPlace()
	f.hash = hash.of(s.rules).For(s.version)
	f.HashIgnore = s.rules[hash.ignore].HashIgnore.Value
	f.PassesUnkeyed = s.rules[missing].OnMissingKey.Value == OnMissingKeyPass
	f.refusesUnkeyed = s.rules[missing].refusesUnkeyed() && !s.ignoresInvalid
	f.space = LedgerScope(scope, s.rules[f.chosen.namespace].Namespace.Value)
	f.ownKeys = s.preset.Hub && len(f.Aliases) > 0
	f.allFormats = f.ownKeys && s.preset.AllFormats()
	f.options = with
	f.types = s.catalogOf(f)
	f.placeDocuments()
	f.peers = f.findPeers()
	return f
}

// chains are the compiled extractors of a flow's key and of each alias.
type chains struct {
	key, formats, sbdh msgkey.Chain
	transports         msgkey.Chain
	aliases            []msgkey.Chain
}

// compileChains cannot fail, because the rules were checked when they were compiled.
func (f *Flow) compileChains() *chains {
	c := &chains{}
	c.key, _ = f.with.NewChain(f.Extractors...)
	formats := msgkey.DocumentFormats()
	if f.with.Version >= msgkey.Version5 {
		formats = append(formats, msgkey.IDoc)
	}
	c.formats, _ = f.with.NewChain(formats...)
	c.transports, _ = f.with.NewChain(msgkey.AS2, msgkey.OFTP2, msgkey.REST)
	c.sbdh, _ = f.with.NewChain(msgkey.SBDH)
	for _, name := range f.Aliases {
		alone, _ := f.with.NewChain(name)
		c.aliases = append(c.aliases, alone.AsAlias())
	}
	return c
}

// unset is greater than every rule index.
const unset = math.MaxInt

// first keeps the lowest index of a rule that sets the value.
func first(chosen *int, rule int, set bool) {
	if set && rule < *chosen {
		*chosen = rule
	}
}
