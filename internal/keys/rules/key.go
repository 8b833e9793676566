package rules

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// FlowUnknown is the reason code for a record that no rule matches.
const FlowUnknown = topics.CodeFlowUnknown

// Keyer extracts record keys according to the rules. It is safe for concurrent use.
type Keyer struct {
	set       *Set
	topic     string    // see OnTopic
	firstSeen time.Time // see At
	enforcing bool
}

// NewKeyer makes a Keyer of a compiled set.
func NewKeyer(s *Set) Keyer { return Keyer{set: s} }

// Key returns the record's key, ledger scope and settings. If extraction fails, it returns
// a reason code and the settings of the rules without key. header looks up a header as in
// msgkey.Message.
func (k Keyer) Key(s topics.Scope, value []byte, header func(name string, back int) ([]byte, bool)) ledger.Keyed {
	m := borrow(value, header)
	defer release(m)
	return k.KeyMessage(s, m)
}

// KeyMessage is Key for a message after Reset, which it may point at a container's content.
func (k Keyer) KeyMessage(s topics.Scope, m *msgkey.Message) (keyed ledger.Keyed) {
	value := m.Value
	header := m.Header
	set := k.setAt(s, k.firstSeen)
	read := reading{topic: k.topic, message: m}
	keyed = set.keyRecord(&read, s, value, header)

	if read.listed {
		k.set.observeAsToday(&keyed, s)
	} else {
		set.numberRepeats(&keyed, header)
		set.linkDocuments(&keyed, s, value, header)
		linkObserved(&keyed, s)
		k.addOlder(&keyed, &read, s, value, header)
		k.linkWithoutBankLines(&keyed, &read, set, s, value)
		k.linkWrapped(&keyed, set, s, value, header)
	}

	if hasRow := !k.firstSeen.IsZero(); read.missing != "" && !hasRow {
		refuseUnkeyed(&keyed, read.missing)
	}
	if k.enforcing {
		enforce(&keyed)
	}
	set.addFileAliases(&keyed, &read)
	return keyed
}

// messages keep their buffers between records.
var messages = sync.Pool{New: func() any { return &msgkey.Message{} }}

func borrow(value []byte, header split.Lookup) *msgkey.Message {
	m := messages.Get().(*msgkey.Message)
	m.Reset(value, header)
	return m
}

func release(m *msgkey.Message) {
	m.Reset(nil, nil) // the pool must not keep a payload alive
	messages.Put(m)
}

// key returns a record's keys under these rules alone.
func (s *Set) key(of topics.Scope, value []byte, header split.Lookup) ledger.Keyed {
	return s.keyRecord(&reading{}, of, value, header)
}

// reading holds the options of one call of keyRecord, and what addOlder needs of that call.
type reading struct {
	topic   string          // the raw topic, or ""
	message *msgkey.Message // of the value and header, if the caller has one
	noHash  bool
	opensAs msgkey.Version // if not 0, packages are opened as by this later version

	listed  bool        // the topic has an entry
	missing msgkey.Code // why a file that its flow refuses has no ID

	document msgkey.Found // the alias of that name
	aliases  []string
	envelope string // the key that has chosen a numbered document's class
	identity string // that document's key, unshortened
	money    bool   // its class
	idoc     bool   // the key is that of an IDoc
	number   string // the key that asEnvelope has replaced, or ""

	files         [][]byte // as in container.Contents
	items         []container.Item
	hasCompanions bool // more counts than one file
}

func (s *Set) keyRecord(read *reading, of topics.Scope, value []byte, header split.Lookup) (keyed ledger.Keyed) {
	var text [longestScope]byte
	scope := append(append(append(text[:0], of.Tenant...), ':'), of.Flow...)
	flow, known := s.flowOn(read.topic, scope)
	if !known {
		return ledger.Keyed{Code: FlowUnknown, HashMode: ledger.HashRaw} // without a rule there is no observe mode
	}
	read.listed = flow.Listed
	if flow.Entry == EntryAPI {
		return ledger.Keyed{Code: ledger.CodeFedByAPI, HashMode: ledger.HashRaw, Observe: flow.Observes()}
	}
	if code := refusal(header); code != "" {
		return flow.refused(code)
	}
	if s.changedKeys != nil {
		flow = s.changedKeys.traced(flow)
		defer s.changedKeys.flows.Put(flow)
	}

	m := read.message
	read.message = nil // it serves one call
	if m == nil {
		m = borrow(value, header)
		defer release(m)
	}

	var c content
	found, code := flow.read(m, &c, read.opensAs)
	var facts ledger.Facts
	if flow.opensPackages() {
		facts = factsOf(m, &found, &c)
	}

	keyed = flow.keyContent(read, m, &found, code, &c)
	read.noteFiles(&c)
	read.items = c.opened.Items
	flow.addFeed(&keyed, value, m, &c)
	if c.opened.Several {
		keyed = flow.keyPackage(keyed, &found, &c)
		flow.lookUpUntypedPackage(&keyed, &c.opened, value, header)
	}
	keyed.Facts = facts
	keyed.KeyGlobs = flow.trace.globs()
	flow.noteVersionChanges(&keyed, m, &c)
	return keyed
}

// keyContent chooses between a record's document and what the extractors have found.
func (f *Flow) keyContent(read *reading, m *msgkey.Message, found *msgkey.Found, code msgkey.Code, c *content) ledger.Keyed {
	if c.Key != "" {
		keyed := f.keyDocument(read, m, found, c)
		if c.Type != "" && c.own.Key == "" {
			f.lookUpUntyped(&keyed, m, found, c)
		}
		return keyed
	}
	if m.Enclosed != nil && c.own.Key != "" && !isSendersID(found) {
		return f.keyMessage(read, m, c.own, c)
	}
	takesFile := c.unnumbered.name != "" || f.takesUnknownFiles()
	if takesFile && hasNoOwnKey(found, code, c) {
		if keyed, isFile := f.keyFile(m, found, code, c); isFile {
			if f.refusesUnkeyed && c.unnumbered.name == "" && keyed.Code == "" {
				read.missing = code
			}
			return keyed
		}
	}
	if code = cmp.Or(c.damage, code); code != "" {
		return f.withoutKey(m, code)
	}
	return f.keyMessage(read, m, *found, c)
}

// keyMessage completes the key that an extractor has found.
func (f *Flow) keyMessage(read *reading, m *msgkey.Message, found msgkey.Found, c *content) (keyed ledger.Keyed) {
	found.Key = f.partKey(&found, m)
	plain := found.Key
	if found = f.asEnvelope(found, m); found.Key != plain {
		read.number = plain
	}
	d := f.Decide(found.FullKey())
	keyed = f.keyedAs(found.Key, &d)
	if d.WithDate {
		keyed.Key.Key = found.KeyWithDate()
		// Recovery and the API know only this key, and the date may have made it a hashed one.
		if f.set.version >= msgkey.Version3 && strings.Contains(keyed.Key.Key, "~") {
			keyed.Key.Scope = f.Decide(keyed.Key.Key).LedgerScope
		}
	}
	if len(f.aliases) > 0 || m.Enclosed != nil {
		keyed.Aliases, read.document = f.aliasKeys(m, found, keyed.Key, d)
	}
	if f.ownKeys {
		f.addBody(&keyed, m, &found, c)
		if at := slices.IndexFunc(keyed.Aliases, NamesBatch); at >= 0 && f.Splits() && ledger.NamesEnvelope(keyed.Key.Key) {
			// A batch that has bypassed the stage is kept with the documents, so that a later part finds it.
			keyed.Key.Key, keyed.Aliases[at] = keyed.Aliases[at], keyed.Key.Key
			c.Key = keyed.Key.Key // and hashed like them
		}
		keyed.Key.Scope = f.LedgerScopeOf(keyed.Key.Key)
	}
	if !read.noHash || len(f.HashIgnore) > 0 { // which can add an alias
		f.addHash(&keyed, m, found.Extractor, c)
		f.applyClass(&keyed, m, read.document)
		f.addIDocBody(&keyed, c.idoc)
	}
	read.aliases, read.idoc = keyed.Aliases, found.Extractor == msgkey.IDoc
	f.shareUnnumbered(&keyed, m, &found, c)
	return keyed
}

// keyedAs returns a key with the settings that were decided for it.
func (f *Flow) keyedAs(key string, d *Decision) ledger.Keyed {
	return ledger.Keyed{
		Key:      ledger.Key{Scope: d.LedgerScope, Key: key, Window: d.Window},
		HashMode: ledger.HashRaw, Observe: d.Observe, NoPayload: d.NoPayload, OnDrift: d.OnDrift, Both: f.Entry == EntryBoth,
		RecordClock: f.RecordClock,
	}
}

// Tried records every extraction attempt on a message, for diagnostics.
type Tried struct {
	Keyed ledger.Keyed
	Chain []msgkey.Attempt // includes extractors after the first success
	// Aliases holds the alias attempts. One without a Code found a key, possibly a repeated
	// one.
	Aliases []msgkey.Attempt
}

// Try is Key with every extractor of the flow.
func (k Keyer) Try(s topics.Scope, value []byte, header func(name string, back int) ([]byte, bool)) Tried {
	t := Tried{Keyed: k.Key(s, value, header)}
	flow, known := k.flow(s)
	if !known {
		return t
	}
	m := msgkey.Message{Value: value, Header: header}
	t.Chain = flow.attempts(&m)
	for i := range flow.aliases {
		t.Aliases = append(t.Aliases, flow.aliases[i].WithClasses(flow.Decide(t.Keyed.Key.Key).Classes).Attempts(&m)...)
	}
	return t
}

// Version returns the key version in use.
func (k Keyer) Version() msgkey.Version { return k.set.Version() }

// Observes reports whether the scope's records without a key are in observe mode.
func (k Keyer) Observes(s topics.Scope) bool {
	flow, known := k.set.Flow(s.String())
	return known && flow.Observes()
}

// LedgerScope returns the ledger scope of a key recovered from an output. If no rule
// matches the flow any more, that is the scope itself.
func (k Keyer) LedgerScope(s topics.Scope, key string) string {
	flow, known := k.flow(s)
	if !known {
		return s.String()
	}
	return flow.LedgerScopeOf(key)
}

// extract finds the primary key of m. If m is a container and the key version opens it,
// m holds its content afterwards.
func (f *Flow) extract(m *msgkey.Message) (msgkey.Found, msgkey.Code) {
	if f.with.Version < container.Since {
		return f.chain.Extract(m)
	}
	return container.Extract(f.chain, f.Extractors, m)
}

// attempts is extract with every extractor, for diagnostics.
func (f *Flow) attempts(m *msgkey.Message) []msgkey.Attempt {
	if f.with.Version < container.Since {
		return f.chain.Attempts(m)
	}
	return container.Attempts(f.chain, m)
}
