package msgkey

import (
	"bufio"
	"bytes"
	"slices"
	"unicode/utf8"
)

// xmlForm writes a document as Exclusive XML Canonicalization 1.0 without
// comments does (W3C, 18 July 2002). That is the output of xmllint --exc-c14n,
// except for comments. It streams, so memory does not grow with the document.
// An external DOCTYPE, as in cXML, is skipped. It returns false for a document
// that has an internal subset or is not well-formed.
func (m Mode) xmlForm(b *bufio.Writer, msg *Message) bool {
	p := clean(msg.Value)
	return p.format == FormatXML && !p.utf16 && writeXML(b, p.data, &m, nil)
}

// writeXML writes the form without the ignored paths and, with a header to check, without envelopes.
func writeXML(b *bufio.Writer, data []byte, m *Mode, header *sbdhCheck) bool {
	selection := xmlSelection{ignored: m.ignored, compact: m.compact, timeless: m.timeless, masks: m.masks, envelopes: header != nil}
	c := canonicalXML{Writer: b, xmlSelection: selection, header: header}
	return c.read(data) && c.content
}

// The form repeats a namespace name on each element that uses it, so a long name and many
// short elements would take quadratic time.
const (
	namespaceFactor    = 64 // bytes of names for each byte of the document
	namespaceAllowance = 1 << 20
)

func (c *canonicalXML) read(data []byte) bool {
	w := newWalker(data, c.header.steps(), XMLNotWellFormed)
	w.external, w.form = true, c
	c.budget = namespaceFactor*int64(len(data)) + namespaceAllowance
	for {
		at, ended, code := w.next()
		if code != "" || at == nowhere {
			return code == "" && c.budget >= 0
		}
		if c.header != nil {
			c.header.take(w, at, ended)
		}
	}
}

// canonicalXML writes the canonical form. A walker calls its methods start, end, text, cdata and
// instruction as it reads the document.
type canonicalXML struct {
	*bufio.Writer
	xmlSelection

	header   *sbdhCheck // may be nil
	budget   int64      // bytes of namespace names that may still be handled
	rendered []binding  // namespace declarations written and in scope, innermost last
	levels   []int      // per open element: the length of rendered before it
	used     [][]byte   // the prefixes that the current tag uses
	attrs    []canonicalAttribute
	ended    bool // the root element has ended
}

type canonicalAttribute struct {
	space, local []byte
	*attribute
}

// start writes a start tag: namespaces that are visibly used here and not
// rendered yet, by prefix; then attributes, by namespace and name.
func (c *canonicalXML) start(w *walker, name []byte, colon int) {
	if !c.enter(w, name, colon) {
		c.blanks = nil
		return
	}
	c.beforeTag(w)
	c.content, c.levels = true, append(c.levels, len(c.rendered))
	if c.budget < 0 {
		return
	}
	_ = c.WriteByte('<')
	c.plain(w, name)
	c.collect(w, name[:max(colon, 0)])
	for _, prefix := range c.used {
		c.namespace(w, prefix)
	}
	for i := range c.attrs {
		a := &c.attrs[i]
		_ = c.WriteByte(' ')
		c.plain(w, a.name)
		_, _ = c.WriteString(`="`)
		if c.timeless {
			c.value(w, withoutCXMLTime(name, a.attribute, c.masks))
		} else {
			c.value(w, a.value)
		}
		_ = c.WriteByte('"')
	}
	_ = c.WriteByte('>')
}

// collect sorts the prefixes and attributes of the current tag.
func (c *canonicalXML) collect(w *walker, prefix []byte) {
	c.used, c.attrs = append(c.used[:0], prefix), c.attrs[:0]
	for i := range w.attrs {
		a := &w.attrs[i]
		if a.declares() || !c.keeps(a) {
			continue
		}
		item := canonicalAttribute{local: a.name[a.colon+1:], attribute: a}
		if a.colon >= 0 {
			c.used = append(c.used, a.name[:a.colon])
			item.space = spaceOf(w, a.name[:a.colon])
			c.budget -= int64(len(item.space))
		}
		c.attrs = append(c.attrs, item)
	}
	if len(c.attrs) == 0 {
		return
	}
	slices.SortFunc(c.used, bytes.Compare)
	c.used = slices.CompactFunc(c.used, bytes.Equal)
	slices.SortFunc(c.attrs, func(a, b canonicalAttribute) int {
		if n := bytes.Compare(a.space, b.space); n != 0 {
			return n
		}
		return bytes.Compare(a.local, b.local)
	})
}

func spaceOf(w *walker, prefix []byte) []byte {
	if string(prefix) == "xml" {
		return []byte(xmlSpace)
	}
	space, _ := w.resolve(prefix)
	return space
}

// namespace declares a prefix, unless a written ancestor has declared it alike. So xmlns="" appears
// only to undo a default namespace that was written.
func (c *canonicalXML) namespace(w *walker, prefix []byte) {
	if string(prefix) == "xml" {
		return
	}
	var space []byte
	plain := true
	if b := innermost(w.bound, prefix); b != nil {
		space, plain = b.space, b.plain
	}
	c.budget -= int64(len(space))
	var above []byte
	if b := innermost(c.rendered, prefix); b != nil {
		above = b.space
	}
	if bytes.Equal(above, space) {
		return
	}
	c.rendered = append(c.rendered, binding{prefix: prefix, space: space})
	_, _ = c.WriteString(" xmlns")
	if len(prefix) > 0 {
		_ = c.WriteByte(':')
		c.plain(w, prefix)
	}
	_, _ = c.WriteString(`="`)
	if plain {
		_, _ = c.Write(space)
	} else {
		for _, b := range space {
			c.octet(b, true)
		}
	}
	_ = c.WriteByte('"')
}

// end writes an end tag, of an empty element too.
func (c *canonicalXML) end(w *walker, name []byte) {
	if !c.leave() {
		return
	}
	c.beforeTag(w)
	_, _ = c.WriteString("</")
	c.plain(w, name)
	_ = c.WriteByte('>')
	last := len(c.levels) - 1
	c.rendered, c.levels = c.rendered[:c.levels[last]], c.levels[:last]
	c.ended = last == 0
}

// instruction writes a processing instruction. Outside the root element it gets a line of its
// own, and counts as part of the envelope.
func (c *canonicalXML) instruction(w *walker, target, text []byte) {
	r := c.inner().role
	inOmittedEnvelope := r >= asWrapper && c.envelopes
	if r == asSkipped || inOmittedEnvelope {
		return
	}
	c.flushBlanks(w)
	if c.ended {
		_ = c.WriteByte('\n')
	}
	_, _ = c.WriteString("<?")
	c.plain(w, target)
	if len(text) > 0 {
		_ = c.WriteByte(' ')
		c.lines(w, text)
	}
	_, _ = c.WriteString("?>")
	if len(c.levels) == 0 && !c.ended {
		_ = c.WriteByte('\n')
	}
}

// text writes character data as it was written, with its references.
func (c *canonicalXML) text(w *walker, raw []byte) {
	r := c.inner().role
	mayOmitNextElement := len(c.ignored) > 0 || r > asContent
	switch {
	case len(raw) == 0, r == asSkipped, r >= asWrapper && isBlank(raw): // nothing is written
	case r == asTime:
		c.characters(w, maskedXMLTime(raw), true, false)
	case c.compact && isBlank(raw):
		c.blanks = raw
	case mayOmitNextElement && isBlank(raw): // its indentation would go with it
		c.flushBlanks(w)
		c.blanks = raw
	default:
		c.flushBlanks(w)
		c.content = true
		c.characters(w, raw, true, false)
	}
}

func (c *canonicalXML) beforeTag(w *walker) {
	if c.compact {
		c.blanks = nil
	}
	c.flushBlanks(w)
}

func (c *canonicalXML) flushBlanks(w *walker) {
	if c.blanks != nil {
		c.characters(w, c.blanks, false, false)
		c.blanks = nil
	}
}

// cdata writes a CDATA section as the text that it stands for.
func (c *canonicalXML) cdata(w *walker, raw []byte) {
	if c.inner().role == asTime {
		raw = maskedXMLTime(raw)
	}
	if c.inner().role != asSkipped && len(raw) > 0 {
		c.flushBlanks(w)
		c.content = true
		c.characters(w, raw, false, false)
	}
}

// value writes an attribute's value. A literal tab or line break becomes a space (XML 1.0 §3.3.3),
// while a reference such as &#9; is kept.
func (c *canonicalXML) value(w *walker, raw []byte) {
	c.characters(w, raw, true, true)
}

// unescapedBytes are written as they are, in text and in attributes.
var unescapedBytes = classOf(func(c byte) bool {
	return c >= ' ' && c < utf8.RuneSelf && c != '&' && c != '<' && c != '>' && c != '"'
})

// characters writes text in UTF-8 with the canonical escapes. A literal CR LF or CR becomes LF
// (XML 1.0 §2.11). With references, & starts one; in CDATA it does not.
func (c *canonicalXML) characters(w *walker, raw []byte, references, attribute bool) {
	for i := 0; i < len(raw); i++ {
		switch b := raw[i]; {
		case unescapedBytes[b]:
			n := unescapedBytes.span(raw[i:])
			_, _ = c.Write(raw[i : i+n])
			i += n - 1
		case b == '&' && references:
			r, size := reference(raw[i:])
			c.rune(r, attribute)
			i += max(size, 1) - 1
		case b == '\r' && i+1 < len(raw) && raw[i+1] == '\n': // only the LF is written
		case attribute && blank(b):
			_ = c.WriteByte(' ')
		case b == '\r':
			_ = c.WriteByte('\n')
		case b < utf8.RuneSelf || w.charset == utf8Charset:
			c.octet(b, attribute)
		default:
			c.rune(w.charset.rune(b), attribute)
		}
	}
}

func (c *canonicalXML) rune(r rune, attribute bool) {
	if r < utf8.RuneSelf {
		c.octet(byte(r&0x7F), attribute)
		return
	}
	_, _ = c.WriteRune(r)
}

// octet writes one byte of UTF-8, escaped where it must be. Errors stay in the
// writer until Flush.
func (c *canonicalXML) octet(b byte, attribute bool) {
	escaped := ""
	switch b {
	case '&':
		escaped = "&amp;"
	case '<':
		escaped = "&lt;"
	case '\r':
		escaped = "&#xD;"
	case '>':
		if !attribute {
			escaped = "&gt;"
		}
	case '"':
		if attribute {
			escaped = "&quot;"
		}
	case '\t':
		if attribute {
			escaped = "&#x9;"
		}
	case '\n':
		if attribute {
			escaped = "&#xA;"
		}
	}
	if escaped == "" {
		_ = c.WriteByte(b)
		return
	}
	_, _ = c.WriteString(escaped)
}

// plain writes what needs no escapes.
func (c *canonicalXML) plain(w *walker, name []byte) {
	if w.charset == utf8Charset {
		_, _ = c.Write(name)
		return
	}
	_, _ = c.Write(w.charset.append(nil, name))
}

// lines writes text without escapes.
func (c *canonicalXML) lines(w *walker, text []byte) {
	for len(text) > 0 {
		line, rest, more := bytes.Cut(text, []byte("\r"))
		c.plain(w, line)
		if more && !bytes.HasPrefix(rest, []byte("\n")) {
			_ = c.WriteByte('\n')
		}
		text = rest
	}
}
