package rules

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// content is what the preset has read in a record, or in the document that a signed record holds.
type content struct {
	msgkey.Identity
	own     msgkey.Found // the key that its format gives it; zero for another format
	decided Decision     // by that key
	idoc    string       // the key of an IDoc
	damage  msgkey.Code  // why no other key may stand in: it would hold back the complete document

	invoiceName string // see msgkey.Chain.InvoiceName

	opened     container.Contents    // from key version 6, unless one of Go's formats has read the record itself
	place      container.Place       // of the document in that case
	companions *container.Companions // of the enclosed document, from key version 7
	openedAs   msgkey.Version        // whose wrappers were opened; see linkWrapped
	unnumbered unnumberedType
}

// identify reads the content of a record for which the flow's extractors have returned found and code.
func (f *Flow) identify(m *msgkey.Message, found *msgkey.Found, code msgkey.Code) (c content) {
	v5, noSOAP := f.with.Version >= msgkey.Version5, code == msgkey.AS4NoSOAPPart
	readAsIDoc := v5 && found.Extractor == msgkey.IDoc
	read := readAsIDoc || slices.Contains(msgkey.DocumentFormats(), found.Extractor)
	if v5 && !read && m.Enclosed == nil && found.Extractor != msgkey.AS4 {
		m.Enclosed = container.Attached(f.formats, m)
	}
	switch {
	case m.Enclosed != nil && !strings.HasPrefix(string(code), msgkey.Header+".") && !strings.HasPrefix(string(code), "container."):
		m = m.Enclosed
		c.own, code = f.formats.Extract(m)
	case code != "":
	case read:
		c.own = *found
	default:
		c.own, code = f.formats.Extract(m)
	}

	isMalformed := v5 && code == msgkey.XMLNotWellFormed && m.HasDocumentRoot()
	isDamagedInMail := v5 && noSOAP && code != "" && code != msgkey.KeyNotFound
	switch {
	case isMalformed, isDamagedInMail:
		c.damage = code
	case c.own.Extractor == msgkey.IDoc:
		c.idoc, c.own = c.own.FullKey(), msgkey.Found{}
	case code == "":
		c.decided = f.Decide(c.own.FullKey())
		c.Identity = f.formats.WithClasses(c.decided.Classes).Identify(m, &c.own)
		if c.Money && c.Key != "" {
			c.invoiceName = f.formats.InvoiceName(m, &c.own)
		}
	}
	return c
}

// isSendersID reports whether the sender or the operator has chosen a key, unlike that of an envelope or transport.
func isSendersID(found *msgkey.Found) bool {
	switch found.Extractor {
	case msgkey.Header, msgkey.Headers, msgkey.RecordKey, msgkey.REST, msgkey.CE, msgkey.XML:
		return true
	}
	return false
}

// keyDocument makes a numbered document its own key. found is what the flow's extractors gave it, if anything.
func (f *Flow) keyDocument(read *reading, m *msgkey.Message, found *msgkey.Found, c *content) ledger.Keyed {
	key, byNumber := f.with.Version.Shorten(c.Key), f.choose(f.chosen, c.Key, f.keyed)
	byAny := f.choose(byNumber, c.own.FullKey(), f.keyed)
	if found.Key != c.own.Key {
		byAny = f.choose(byAny, found.FullKey(), f.keyed)
	}
	d := f.decision(byAny)
	d.Window, d.LedgerScope = documentWindow(c, &f.set.rules[byNumber.window].Rule, d.WindowRule), f.LedgerScopeOf(key)
	keyed := f.keyedAs(key, &d)
	keyed.Document = ledger.Document{Kind: c.Kind, Number: c.Number, Envelope: f.envelopeOf(m, found, c), Observed: f.observed}
	f.addNeighbors(&keyed.Document, c, f.set.rules[byNumber.window].At == builtinPlace())
	read.identity, read.money = c.Key, c.Money
	if read.envelope = c.own.FullKey(); !read.noHash {
		f.addDocumentHash(&keyed, m, c)
	}
	if docalias.PresetHash(keyed.HashMode) != "" {
		keyed.HashRevised = false // release 0.3.0 had no such hash, however old an imported row is
	}
	if c.Declared && keyed.OnDrift != ledger.DriftPass && docalias.PresetHash(keyed.HashMode) != "" { // as in applyClass
		keyed.OnDrift = ledger.DriftDeclared
	}
	f.addSendersID(&keyed, m, found)
	for i, name := range f.Aliases {
		if isSendersID(&msgkey.Found{Extractor: name}) {
			alias, _ := f.aliases[i].Extract(m)
			f.addSendersID(&keyed, m, &alias)
		}
	}
	f.addBody(&keyed, m, found, c)
	f.addBareHash(&keyed, m, c)
	f.addInvoiceName(&keyed, c)
	return keyed
}

// documentWindow takes the window from the first rule for the flow or the document's key. A rule for its
// envelope only lengthens it: a short one says that the partner reuses control numbers, not invoice numbers.
func documentWindow(c *content, byNumber, byAny *Rule) time.Duration {
	window := interchangeWindow
	switch {
	case byNumber.At != builtinPlace():
		window = byNumber.Window.Value
	case c.Money:
		window = moneyWindow
	case c.own.Extractor == msgkey.UBL:
		window = ublWindow
	case c.own.Extractor == msgkey.CXML:
		window = DefaultWindow
	}
	if byAny.At == builtinPlace() {
		return window
	}
	return max(window, byAny.Window.Value)
}

// envelopeOf returns the key by which people know the transmission. An XML document has none of its own, but
// a change is known by its own number.
func (f *Flow) envelopeOf(m *msgkey.Message, found *msgkey.Found, c *content) string {
	if !ledger.HasNumber(c.own.Key) || c.Declared {
		return c.own.Key
	}
	if header := container.EnvelopeHeader(m.Value); header != nil && m.Enclosed == nil { // the rest was read and is sound
		if wrapper, code := f.sbdh.Extract(&msgkey.Message{Value: header}); code == "" {
			return wrapper.Key
		}
	}
	if wrapper, code := f.sbdh.Extract(m); code == "" {
		return wrapper.Key
	}
	if ledger.HasNumber(found.Key) || isSendersID(found) {
		return ""
	}
	return found.Key
}

// addSendersID lets an ID such as dedup-key count within the flow. Among numbered documents it is an alias
// that names the flow. Other messages, imports and API calls have it as a key of the flow's own scope.
func (f *Flow) addSendersID(keyed *ledger.Keyed, m *msgkey.Message, id *msgkey.Found) {
	if !isSendersID(id) || id.Key == keyed.Key.Key || len(keyed.Aliases) == ledger.MaxAliases {
		return
	}
	key, d := f.partKey(id, m), f.Decide(id.FullKey())
	_, flow, _ := strings.Cut(d.LedgerScope, ":")
	alias := f.with.Version.Shorten(key + "/flow:" + flow)
	if slices.Contains(keyed.Aliases, alias) {
		return
	}
	// An alias has its document's window. A shorter one says that the sender reuses its IDs.
	if d.Window >= keyed.Key.Window || d.WindowRule.At == builtinPlace() || !d.WindowRule.Key.Set {
		keyed.Aliases = append(keyed.Aliases, alias)
	}
	if m.Header != nil && keyed.Both {
		if _, registered := m.Header(topics.HeaderAttempt, 0); registered { // by its own gateway
			return
		}
	}
	plain := f.keyedAs(key, &d)
	plain.HashMode, plain.CanonicalSHA256, plain.OnDrift = keyed.HashMode, keyed.CanonicalSHA256, ledger.DriftReview
	lookFirst(keyed, asFallback(plain))
}

// addBody completes the keys of a message that its number does not identify, or that has none.
func (f *Flow) addBody(keyed *ledger.Keyed, m *msgkey.Message, found *msgkey.Found, c *content) {
	if c.Report != "" && found.Extractor == c.own.Extractor {
		keyed.Key.Key = f.with.Version.Shorten(strings.ReplaceAll(keyed.Key.Key, "~", "/") + "/sha256:" + c.Report)
	}
	if c.Body == "" || len(keyed.Aliases) == ledger.MaxAliases {
		return
	}
	if c.Key == "" && m.Header != nil && split.Number(m.Header, split.HeaderRepeat) > 0 { // equal parts of one batch may have the same bytes
		c.Body += "/part:" + strconv.Itoa(split.Number(m.Header, split.HeaderRepeat))
	}
	keyed.Aliases = append(keyed.Aliases, f.with.Version.Shorten(c.Body))
}

// addIDocBody lets a hashed invoice, order or ship notice meet its equal under another DOCNUM. The hash
// then includes the record's ID, so a resend stays SEEN, and a match by the body alone is DRIFT.
func (f *Flow) addIDocBody(keyed *ledger.Keyed, idoc string) {
	if idoc == "" || !strings.HasPrefix(keyed.HashMode, msgkey.HashBody) || len(keyed.Aliases) == ledger.MaxAliases {
		return
	}
	fields := strings.Split(strings.TrimPrefix(idoc, msgkey.IDoc+":"), "/")[:3] // sender, recipient and type
	ids := slices.DeleteFunc(append([]string{keyed.Key.Key}, keyed.Aliases...), ledger.NamesEnvelope)
	if len(ids) > 1 || !slices.Contains([]string{"INVOIC", "ORDERS", "DESADV"}, fields[2]) { // a resend may keep either ID
		return
	}
	body := fmt.Sprintf("%s%s/%.16x", docalias.BodyPrefix, strings.Join(fields, "/"), keyed.CanonicalSHA256)
	keyed.Aliases = append(keyed.Aliases, f.with.Version.Shorten(body))
	keyed.HashMode = msgkey.HashDocument + keyed.HashMode[len(msgkey.HashDocument):]
	keyed.CanonicalSHA256 = sha256.Sum256(append(keyed.CanonicalSHA256[:], append(ids, keyed.Key.Key)[0]...))
}
