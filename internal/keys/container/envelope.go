package container

import (
	"bytes"
	"encoding/base64"
	"encoding/xml"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/xmlspan"
)

// openEnvelope opens a Standard Business Document, or a SOAP envelope such as that of ebMS.
func (w *walker) openEnvelope(it Item, depth int) msgkey.Code {
	switch root, isXML := xmlspan.Root(it.Content); {
	case isXML && root.Is("StandardBusinessDocument"):
		return w.openSBDH(it, root, depth)
	case isXML && isSOAP(it.Content) && w.isFramed(it.Content):
		return w.openFramed(it.Content, depth)
	case isXML && isSOAP(it.Content):
		return w.openSOAP(it.Content, root, depth)
	}
	return notThisWrapper
}

func isSOAP(value []byte) bool {
	root, isXML := xmlspan.Root(value)
	return isXML && root.Is("Envelope") && bytes.Contains(value[root.Start:root.Inner], []byte("/soap"))
}

func (w *walker) openSBDH(it Item, root xmlspan.Element, depth int) msgkey.Code {
	data := it.Content
	bodies, code := w.children(data, root, true)
	if code != "" {
		return code
	}

	bodies = slices.DeleteFunc(bodies, func(e xmlspan.Element) bool { return e.Is("StandardBusinessDocumentHeader") })
	w.opened(SBDH, len(data), len(bodies))
	if len(bodies) != 1 {
		return w.visitElements(data, bodies, depth, root)
	}

	it.Kind = Attachment
	it.sent = firstGiven(it.sent, data)
	it.envelope = nil
	it.binary = (&msgkey.Message{Value: data}).Unwrap()
	switch body := bodies[0]; {
	case it.binary != nil:
		it.Content = it.binary.Value
	case body.Is("TextContent"), body.Is("BinaryContent"):
		if it.Content, code = textOf(data, body); code != "" {
			return code
		}
	default:
		it.envelope = data
		it.Content = standalone(data, body, root)
	}
	w.visit(it, nil, depth)
	return ""
}

// textOf reads Peppol's TextContent, which holds formats such as EDIFACT, or a BinaryContent in
// another namespace.
func textOf(data []byte, e xmlspan.Element) ([]byte, msgkey.Code) {
	var content struct {
		Text  []byte    `xml:",chardata"`
		Other *struct{} `xml:",any"`
	}
	if xml.Unmarshal(data[e.Start:e.End], &content) != nil || content.Other != nil {
		return nil, msgkey.PayloadEncoding
	}
	if !e.Is("BinaryContent") {
		return content.Text, ""
	}

	decoded, err := base64.StdEncoding.AppendDecode(nil, slices.DeleteFunc(content.Text, func(c byte) bool { return c <= ' ' }))
	if err != nil {
		return nil, msgkey.PayloadEncoding
	}
	return decoded, ""
}

// openSOAP adds the payloads in the SOAP body. Most AS4 packages have theirs in further MIME parts.
func (w *walker) openSOAP(data []byte, root xmlspan.Element, depth int) msgkey.Code {
	sections, code := w.children(data, root, true)
	if code != "" {
		return code
	}

	w.opened(SOAP, len(data), 0)
	w.encrypted = w.encrypted || hasEncryptedXML(data)
	for _, section := range sections {
		if section.Is("Header") {
			continue
		}

		payloads, code := w.children(data, section, false)
		if code != "" {
			return code
		}
		w.filesLeft -= len(payloads)
		if code := w.visitElements(data, payloads, depth, section, root); code != "" {
			return code
		}
	}
	return ""
}

// markCiphertext applies what an ebMS header says of the payloads. A gateway that has decrypted them
// may have left the header as it was.
func (w *walker) markCiphertext() {
	for i := range w.Items {
		if it := &w.Items[i]; !utf8.Valid(it.Content) && !hasPrefix(it.Content, "%PDF-") && !IsDocument(it.Content) {
			it.Code = msgkey.PayloadEncrypted
		}
	}
}

func (w *walker) children(data []byte, parent xmlspan.Element, isRoot bool) ([]xmlspan.Element, msgkey.Code) {
	children, end, ok := xmlspan.Children(data, parent, w.filesLeft)
	switch {
	case len(children) > w.filesLeft:
		return nil, msgkey.ContainerTooManyFiles
	case !ok, isRoot && !xmlspan.EndsAt(data, end):
		return nil, msgkey.XMLNotWellFormed
	}
	return children, ""
}

func (w *walker) visitElements(data []byte, elements []xmlspan.Element, depth int, ancestors ...xmlspan.Element) msgkey.Code {
	const patternCost = 32 // standalone reads the ancestors' tags for each element, and more slowly than a scan
	for _, e := range elements {
		for _, ancestor := range ancestors {
			w.scanLeft -= patternCost * (ancestor.Inner - ancestor.Start)
		}
		if w.scanLeft < 0 {
			return msgkey.ContainerTooComplex
		}
		w.visit(Item{Content: standalone(data, e, ancestors...)}, nil, depth)
	}
	return ""
}

const (
	maxTag        = 64 << 10 // how far namespaces are looked for
	maxNamespaces = 32
	maxProlog     = 200
)

var namespaceDeclaration = regexp.MustCompile(`xmlns(?::([^\s=]+))?\s*=\s*(?:"[^"]*"|'[^']*')`)

// standalone makes a document of an element. It gets the encoding of its envelope, and the
// namespaces that it inherits. The nearest ancestor comes first.
func standalone(data []byte, e xmlspan.Element, ancestors ...xmlspan.Element) []byte {
	element := data[e.Start:e.End]
	var inherited []byte
	declared := map[string]bool{}
	for i, holder := range slices.Concat([]xmlspan.Element{e}, ancestors) {
		tag := data[holder.Start:min(holder.Inner, holder.Start+maxTag)]
		for _, match := range namespaceDeclaration.FindAllSubmatch(tag, maxNamespaces) {
			prefix := string(match[1])
			// An envelope's own default namespace reaches its content only by mistake.
			needed := prefix == "" && bytes.Contains(holder.Name, []byte(":")) || prefix != "" && usesPrefix(element, prefix)
			if i > 0 && needed && !declared[prefix] {
				inherited = append(append(inherited, ' '), match[0]...)
			}
			declared[prefix] = true
		}
	}

	afterName := len("<") + len(e.Name)
	return slices.Concat(xmlDeclaration(data), element[:afterName], inherited, element[afterName:])
}

// usesPrefix looks for a name with a prefix, in a tag or in a value.
func usesPrefix(element []byte, prefix string) bool {
	for {
		before, after, found := bytes.Cut(element, []byte(prefix+":"))
		if !found || len(before) > 0 && strings.IndexByte(`<>"'`+blanks, before[len(before)-1]) >= 0 {
			return found
		}
		element = after
	}
}

// xmlDeclaration returns that of a document whose encoding is not UTF-8, or nil.
func xmlDeclaration(data []byte) []byte {
	text := withoutLead(data)
	declaration := text[:bytes.IndexByte(text[:min(len(text), maxProlog)], '>')+1]
	lower := bytes.ToLower(declaration)
	if !hasPrefix(lower, "<?xml ") || !bytes.Contains(lower, []byte("encoding")) || bytes.Contains(lower, []byte("utf-8")) {
		return nil
	}
	return declaration
}
