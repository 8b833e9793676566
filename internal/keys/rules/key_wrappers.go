package rules

import (
	"cmp"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
)

// opensPackages reports whether the flow looks for documents in every wrapper.
func (f *Flow) opensPackages() bool { return f.ownKeys && f.with.Version >= msgkey.Version6 }

// Reader returns the reader of a tenant:flow. It has only the built-in types if the flow is unknown, or s is nil.
func (s *Set) Reader(scope string) container.Reader {
	if s != nil {
		if f, known := s.Flow(scope); known {
			return f.Reader()
		}
	}
	return container.Reader{}
}

// Reader opens files as the flow does.
func (f *Flow) Reader() container.Reader {
	if !f.opensPackages() {
		return container.Frozen()
	}
	return container.NewReader(f.with.Version, f.types).WithDocuments(f.isOwnDocument)
}

// isOwnDocument reports whether the flow's settings or types make a file a document.
func (f *Flow) isOwnDocument(value []byte) bool { return f.hasConfiguredKey(value) || f.hasType(value) }

// hasConfiguredKey reports whether the flow's xml_paths or json_pointers find a key.
func (f *Flow) hasConfiguredKey(value []byte) bool {
	if len(f.with.XMLPaths) == 0 && len(f.with.JSONPointers) == 0 {
		return false
	}
	found, _ := f.chain.Extract(&msgkey.Message{Value: value})
	return found.Extractor == msgkey.XML || found.Extractor == msgkey.JSON
}

// read runs the flow's extractors, and under the preset fills c. A document in a wrapper becomes
// m.Enclosed, or replaces the value of m. opensAs is as in reading.
func (f *Flow) read(m *msgkey.Message, c *content, opensAs msgkey.Version) (msgkey.Found, msgkey.Code) {
	value := m.Value
	found, code := f.readDocument(m, c, opensAs)
	if f.refusesBatch(c, value, m.Header) {
		c.opened.Several = true
	}
	return found, code
}

func (f *Flow) readDocument(m *msgkey.Message, c *content, opensAs msgkey.Version) (found msgkey.Found, code msgkey.Code) {
	version := max(f.with.Version, opensAs)
	if !f.ownKeys || version < msgkey.Version6 {
		return f.readWithoutPackages(m, c, opensAs)
	}

	// Most records are one document, bare or in gzip, a signature or a PDF. This first pass finds it.
	reader := container.NewReader(version, f.types)
	outer := reader.OpenOuter(m)
	found, code = outer.Extract(f.chain, f.Extractors)
	outerDocument := m.Enclosed
	*c = f.identify(m, &found, code)
	c.openedAs = version

	isMIMEPart := m.Enclosed != outerDocument // identify has found it among other parts
	isAlone := c.own.Key != "" && !isMIMEPart && !reader.IsArchive(m.Value)
	if isAlone {
		c.place = outer.Place()
		return found, code
	}

	// The second pass opens all other wrappers. A document of the first pass keeps its key and hash.
	if c.damage == msgkey.AS4NoSOAPPart { // it is only a mail
		c.damage = ""
	}
	opened := reader.WithDocuments(f.isOwnDocument).InspectOuter(&outer)
	hasFurtherDocument := opened.Document != nil && !isMIMEPart && c.idoc == ""
	isNew := hasFurtherDocument && f.takeDocument(m, &opened, code, c)
	c.opened = opened

	isPacked := isNew || isMIMEPart
	if isPacked {
		c.takeCompanions(m)
	}
	isBare := len(opened.Wrappers) == 0
	if isPacked || isBare || c.idoc != "" {
		f.identifyType(cmp.Or(m.Enclosed, m), &found, code, c)
	}

	switch {
	case c.Key != "", opened.Several:
		return found, code
	case opened.Code != "" && m.Enclosed == outerDocument:
		return found, wrapperCode(code, opened.Code)
	}
	return f.keyEnclosed(m, found, code, c, isNew)
}

// takeDocument makes the only document of a package m.Enclosed, and reads it. code is what the
// extractors gave the package. If the document is damaged, the package has only its transport ID.
func (f *Flow) takeDocument(m *msgkey.Message, opened *container.Contents, code msgkey.Code, c *content) bool {
	if strings.HasPrefix(string(code), msgkey.Header+".") {
		return false
	}
	if opened.Code != "" && code != "" { // another file may hide a second document
		return false
	}

	document := opened.Document
	inner := f.identify(document, &msgkey.Found{}, "")
	if inner.own.Key == "" && inner.idoc == "" {
		if fault := f.faultOf(document, c.openedAs); fault != "" {
			opened.Code = fault
			opened.Several = strings.Contains(string(fault), ".multiple_")
			return false
		}
	}

	m.Enclosed = document
	inner.openedAs = c.openedAs
	*c = inner
	return true
}

// faultOf says why a document of a known format has no key in this flow, or returns "".
func (f *Flow) faultOf(document *msgkey.Message, v msgkey.Version) msgkey.Code {
	_, fault := container.ReadDocument(document.Value)
	needsNoNumber := fault == msgkey.IDocMissingNumber && v >= msgkey.Version7
	if fault == "" || needsNoNumber {
		return ""
	}
	if _, code := f.chain.Extract(&msgkey.Message{Value: document.Value}); code == "" && f.with.Lenient {
		return ""
	}
	return fault
}

// wrapperCode prefers the cause that was found inside a package to a code that only names its format.
func wrapperCode(code, cause msgkey.Code) msgkey.Code {
	switch code {
	case msgkey.PayloadZip, msgkey.AS4NoSOAPPart, msgkey.AS4NotSOAP:
		return cause
	default:
		return code
	}
}

// keyEnclosed gives an unnumbered message in a wrapper the key and hash that it has alone. isNew
// means that only the second pass of read has found it.
func (f *Flow) keyEnclosed(
	m *msgkey.Message, found msgkey.Found, code msgkey.Code, c *content, isNew bool,
) (msgkey.Found, msgkey.Code) {
	switch {
	case m.Enclosed == nil:
	case isSendersID(&found):
		if isNew && f.Reader().IsArchive(m.Value) { // the other wrappers have a hash, which must stay
			unwrap(m)
		}
	case c.own.Key != "":
		if isNew {
			unwrap(m)
			return c.own, ""
		}
	default:
		own, ok := container.EnclosedKey(f.chain, m)
		if ok && own.Extractor != msgkey.SBDH {
			unwrap(m)
			return own, ""
		}
		if fault := f.faultOf(m.Enclosed, c.openedAs); fault != "" {
			c.opened.Code = fault
		}
	}
	return found, code
}

// unwrap replaces the value of m by its enclosed document.
func unwrap(m *msgkey.Message) {
	m.Value = m.Enclosed.Value
	m.Container = m.Enclosed.Container
	m.Supplements = slices.Concat(m.Supplements, m.Enclosed.Supplements)
	m.Enclosed = nil
}

// keyPackage is the result for several documents that have reached the filter in one package. whole
// has the keys of the package itself. Under formats: all they only find a copy that has passed before.
func (f *Flow) keyPackage(whole ledger.Keyed, found *msgkey.Found, c *content) ledger.Keyed {
	if c.own.Batch && c.opened.Code == "" { // no wrapper has several files
		return f.keyBatch(whole)
	}

	passes := whole.Code == "" || whole.Unkeyed
	exemptFromSplitting := f.set.preset.Splits && !f.Splits()
	hasChosenKey := isSendersID(found) || !ledger.NamesEnvelope(found.Key)
	keyedAsWhole := hasChosenKey && !f.Splits()
	mayStayWhole := !f.allFormats || exemptFromSplitting || keyedAsWhole
	if passes && mayStayWhole {
		return whole
	}

	keyed := f.refused(string(c.opened.Code))
	if whole.Code == "" {
		lookLast(&keyed, asFallback(whole))
	}
	return keyed
}

// Cut says how the split stage cuts a file. It reads as strictly as the flow's extractors do.
func (f *Flow) Cut(value []byte, header split.Lookup) container.Cutting {
	if !f.opensPackages() {
		return container.CutEDI(value, header, f.with.Lenient)
	}

	cut := f.cutter().Cut(value, header, f.with.Lenient)
	if cut.Package && !f.allFormats && f.passedWhole(value, header) {
		return container.Cutting{Batch: &split.Batch{}, Held: cut.Held}
	}
	return cut
}

// cutter is Reader for the split stage, to which a file of a removed type is still a document.
func (f *Flow) cutter() container.Reader {
	return f.Reader().WithDocuments(func(file []byte) bool { return f.isOwnDocument(file) || f.hasFormerType(file) })
}

// addBareHash lets the ledger see that a declared change differs from a delivered one only in its
// attachments or mail text. Otherwise each such copy would pass as a further version.
func (f *Flow) addBareHash(keyed *ledger.Keyed, m *msgkey.Message, c *content) {
	accompanied := m.Enclosed != nil && len(m.Enclosed.Supplements) > 0
	if !accompanied || !f.opensPackages() || keyed.OnDrift != ledger.DriftDeclared || len(keyed.Aliases) == ledger.MaxAliases {
		return
	}

	if _, sum, ok := f.canonical(&msgkey.Message{Value: m.Enclosed.Value}, c); ok {
		keyed.Aliases = append(keyed.Aliases, docalias.Bare(sum))
	}
}
