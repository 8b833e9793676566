package rules

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/doctype"
	"dedupledger/ledger"
)

// checker collects what is wrong with one rule.
type checker struct {
	rule     *Rule
	problems setting.Problems
}

func (c *checker) report(at setting.Place, name, value, why string) {
	if at == (setting.Place{}) {
		at = c.rule.At
	}
	c.problems = append(c.problems, setting.Problem{At: at, Path: c.rule.Path + "." + name, Value: value, Why: why})
}

// compile checks a rule as a whole and compiles its globs.
func (c *checker) compile() compiled {
	out := compiled{&checkedRule{Rule: c.rule.withImplied(), match: c.matchGlob(), keyed: c.rule.Key.Set}}
	if out.keyed {
		out.key = c.glob("key", c.rule.Key, keyOctets)
		c.afterExtraction()
	}
	c.extractors("extractors", c.rule.Extractors)
	c.extractors("aliases", c.rule.Aliases)
	c.namespace()
	c.span("window", c.rule.Window)
	c.span("ttl_max", c.rule.TTLMax)
	c.oneOf("mode", c.rule.Mode, ModeEnforce, ModeObserve)
	c.oneOf("payload", c.rule.Payload, PayloadFull, PayloadNone)
	c.oneOf("on_drift", c.rule.OnDrift, OnDriftReview, OnDriftDrop, OnDriftPass)
	c.documentClasses()
	c.oneOf("window_clock", c.rule.WindowClock, ClockLedger, ClockRecord)
	c.hash()
	c.oneOf("on_missing_key", c.rule.OnMissingKey, OnMissingKeyInvalid, OnMissingKeyPass)
	c.options()
	c.oneOf("entry", c.rule.Entry, EntryAuto, EntryKafka, EntryAPI, EntryBoth)
	c.durability()
	return out
}

// matchGlob requires exactly one literal colon, as in every scope.
func (c *checker) matchGlob() glob {
	m := c.rule.Match
	if !m.Set {
		c.report(setting.Place{}, "match", "", "not set; write a glob on tenant:flow, as acme:as2 or *:*")
		return nil
	}
	g := c.glob("match", m, scopeOctets)
	for _, a := range g {
		if strings.Count(a.prefix+a.rest, ":") != 1 {
			c.report(m.At, "match", strconv.Quote(m.Value), "needs exactly one colon, tenant:flow, as acme:as2 or *:*")
			return nil
		}
	}
	return g
}

func (c *checker) glob(name string, s Setting[string], octets string) glob {
	g, err := compileGlob(s.Value, octets)
	if err == nil {
		return g
	}
	why := err.Error()
	fixed := encoded(s.Value)
	scheme, _, _ := strings.Cut(fixed, ":")
	if _, still := compileGlob(fixed, octets); still == nil && octets == keyOctets && !strings.Contains(scheme, "%") {
		why += "; write " + fixed
	}
	c.report(s.At, name, strconv.Quote(s.Value), why)
	return nil
}

// afterExtraction rejects, in a rule with key, the settings needed to extract the key.
func (c *checker) afterExtraction() {
	allowed := []string{"window", "namespace", "with_date", "mode", "payload", "ttl_max", "on_drift", "document_classes"}
	for _, t := range c.rule.Texts() {
		if t.Name != "match" && t.Name != "key" && !slices.Contains(allowed, t.Name) {
			c.report(t.At, t.Name, "", "is decided before the key is known; a rule with key can set only "+strings.Join(allowed, ", "))
		}
	}
}

// extractors validates a list of extractor names. An empty aliases list is valid and
// overrides later rules.
func (c *checker) extractors(list string, e Setting[[]string]) {
	aliases := list == "aliases"
	switch {
	case e.Set && len(e.Value) == 0 && !aliases:
		c.report(e.At, list, "[]", "needs at least one of "+strings.Join(msgkey.Names(), ", "))
	case aliases && len(e.Value) > ledger.MaxAliases:
		c.report(e.At, list, strconv.Quote(strings.Join(e.Value, ",")), fmt.Sprintf("a record has at most %d aliases", ledger.MaxAliases))
	}
	for i, name := range e.Value {
		why := ""
		switch {
		case !slices.Contains(msgkey.Names(), name):
			why = "unknown extractor; expected one of " + strings.Join(msgkey.Names(), ", ")
		case name == msgkey.JSON && len(c.rule.JSONPointers.Value) == 0:
			why = "needs json_pointers in the same rule, as [/order/id]"
		case name == msgkey.XML && len(c.rule.XMLPaths.Value) == 0:
			why = "needs xml_paths in the same rule, as [/Order/Number]"
		case name == msgkey.Headers && len(c.rule.KeyHeaders.Value) == 0:
			why = "needs key_headers in the same rule, as [event-id]"
		case slices.Contains(e.Value[:i], name):
			why = "named twice"
		}
		if why != "" {
			c.report(e.At, fmt.Sprintf("%s[%d]", list, i), strconv.Quote(name), why)
		}
	}
}

// namespace must be a valid flow name, since it replaces the flow in the ledger scope. An
// empty namespace is valid and overrides later rules.
func (c *checker) namespace() {
	n := c.rule.Namespace
	if len(n.Value) > 40 || strings.Trim(n.Value, strings.TrimSuffix(scopeOctets, ":")) != "" {
		c.report(n.At, "namespace", strconv.Quote(n.Value), "write 1 to 40 of letters, digits, . _ -")
	}
}

// span validates a window length.
func (c *checker) span(name string, w Setting[time.Duration]) {
	if !w.Set {
		return
	}
	if w.Value < MinWindow || w.Value > MaxWindow || w.Value%time.Second != 0 {
		c.report(w.At, name, strconv.Quote(setting.FormatDuration(w.Value)), "write whole seconds, 1s to 400d")
	}
}

// oneOf rejects values outside allowed.
func (c *checker) oneOf(name string, s Setting[string], allowed ...string) {
	if s.Set && !slices.Contains(allowed, s.Value) {
		c.report(s.At, name, strconv.Quote(s.Value), "write "+strings.Join(allowed, " or "))
	}
}

// durability allows fast only with entry: api. State held only in Redis must never keep a
// Kafka record out of the clean topic.
func (c *checker) durability() {
	c.oneOf("durability", c.rule.Durability, DurabilityStrict, DurabilityFast)
	if c.rule.IsFast() && c.rule.Entry.Value != EntryAPI {
		c.report(c.rule.Durability.At, "durability", strconv.Quote(DurabilityFast), "needs entry: api in the same rule")
	}
}

// documentClasses rejects moves that cannot apply.
func (c *checker) documentClasses() {
	moves := c.rule.DocumentClasses
	for i, move := range moves.Value {
		kind, _, _ := strings.Cut(move, "=")
		var why string
		if !doctype.IsName(kind) { // see checkTypes
			why = msgkey.CheckClass(move)
		}
		if slices.ContainsFunc(moves.Value[:i], func(earlier string) bool { return strings.HasPrefix(earlier, kind+"=") }) {
			why = "the type is named twice"
		}
		if why != "" {
			c.report(moves.At, "document_classes", strconv.Quote(move), why)
		}
	}
}
