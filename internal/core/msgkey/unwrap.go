package msgkey

import (
	"bytes"
	"encoding/base64"
	"regexp"
	"slices"
)

// Unwrap returns the one document in Peppol's BinaryContent, or in a MIME entity such as
// S/MIME signs, or else nil. Ledgers store such records under the key of their envelope or
// transport, so a key of the document can only be an alias.
func (m *Message) Unwrap() *Message {
	if v := m.Value; len(v) == 0 || v[0] == '{' || hasPrefix(v, "UN") || hasPrefix(v, "ISA") { // most records
		return nil
	}
	inner := Message{}
	switch p := bodyPayload(m.Value); {
	case p.utf16: // it is not opened
	case p.format == FormatXML:
		if p.mayBe(sbdhRoot) && bytes.Contains(p.data, []byte(peppolEnvelope)) {
			inner.Value, inner.sbdh = binaryContent(p.data)
		}
	case p.format == FormatMIME, p.format == Unknown:
		contentType, _ := m.header(HeaderContentType)
		inner.Value = onlyPart(contentType, p)
	}
	if len(inner.Value) == 0 {
		return nil
	}
	return &Message{Value: inner.Value, Header: m.Header, Container: m.raw(), sbdh: inner.sbdh}
}

// binaryContent decodes the BinaryContent of a Peppol envelope. It returns nil unless the envelope
// is well formed and holds exactly that, in base64.
func binaryContent(data []byte) (content []byte, header *sbdhCheck) {
	header = &sbdhCheck{}
	w := newWalker(data, wrappedSteps, XMLNotWellFormed)
	for from := 0; ; {
		switch at, ended, code := w.next(); {
		case code != "", at == checkRoot, at == checkBinary && content != nil:
			return nil, nil
		case at == nowhere: // the end of the document
			return content, header
		case at == checkBinary && !ended:
			from = w.at
			if string(w.attr("mimeType")) != "application/pdf" {
				header.given("mimeType", 0, w.attr("mimeType"))
			}
			header.given("encoding", 0, w.attr("encoding"))
		case at == checkBinary:
			if content = fromBase64(data[from:w.at]); content == nil {
				return nil, nil
			}
		default:
			header.take(w, at, ended)
		}
	}
}

// fromBase64 decodes the text of an element, up to its end tag.
func fromBase64(text []byte) []byte {
	text = text[:max(bytes.LastIndexByte(text, '<'), 0)]
	for _, markup := range [...]string{"&#13;", "&#xD;", "&#xd;", "&#10;", "&#xA;", "&#xa;", "<![CDATA[", "]]>"} {
		text = bytes.ReplaceAll(text, []byte(markup), nil)
	}
	content, err := base64.StdEncoding.AppendDecode(nil, slices.DeleteFunc(text, blank))
	if err != nil {
		return nil
	}
	return content
}

// onlyPart returns the content of a MIME entity that has just one beside its signatures.
func onlyPart(contentType []byte, p payload) (content []byte) {
	b := bodyHasher{budget: maxBodyUnpacked}
	for range maxBodyDepth {
		e, ok := readEntity(contentType, p)
		if !ok || !e.mime || e.isPlainContent() {
			break
		}
		if e.parts {
			if e.lone, ok = e.signedPart(); !ok {
				return nil
			}
		}
		if content, ok = b.contentOf(e.lone); !ok {
			return nil
		}
		contentType, p = headerField(e.lone.header, HeaderContentType), bodyPayload(content)
	}
	return content
}

// isPlainContent reports whether an entity wraps nothing: it has neither parts nor a Content-Type.
func (e *entity) isPlainContent() bool {
	return !e.parts && headerField(e.lone.header, HeaderContentType) == nil
}

// signedPart returns the first part of multipart/signed (RFC 1847), whose second is its signature.
func (m *multipart) signedPart() (part, bool) {
	signed, closed, ok := m.next()
	if !ok || closed {
		return part{}, false
	}
	signature, closed, ok := m.next()
	return signed, ok && closed && isSignature(headerField(signature.header, HeaderContentType))
}

// encodingComment matches up to the end of a comment after a transfer encoding (RFC 2045 §1).
var encodingComment = regexp.MustCompile(`(?im)^(content-transfer-encoding:\s*[\w-]+)\s*\(.*\)`)

// Attachments returns the decoded parts of a MIME entity at any depth, without signatures and blank
// parts. Any other value is its own only part. complete is false if some could not be read.
func (m *Message) Attachments() (all [][]byte, complete bool) {
	b := bodyHasher{budget: maxBodyUnpacked}
	var walk func(contentType, content []byte, depth int) bool
	walk = func(contentType, content []byte, depth int) bool {
		e, ok := readEntity(contentType, bodyPayload(content))
		isPEM := hasPrefix(content, "-----BEGIN ") // which looks like a delimiter
		if !ok || isPEM || e.isPlainContent() {
			if !isSignature(contentType) && len(trimBlanks(content)) > 0 {
				all = append(all, content)
			}
			return true
		}

		// Visit each part, or the entity's only one.
		for closed := false; ok && !closed; closed = closed || !e.parts {
			if e.parts {
				e.lone, closed, ok = e.next()
			}
			if bytes.IndexByte(e.lone.header, '(') >= 0 { // the pattern is slow
				e.lone.header = encodingComment.ReplaceAll(e.lone.header, []byte("$1"))
			}
			content, decoded := b.contentOf(e.lone)
			withinLimits := depth < maxBodyDepth && len(all) < maxBodyParts
			if !ok || !decoded || !withinLimits {
				return false
			}
			ok = walk(headerField(e.lone.header, HeaderContentType), content, depth+1)
		}
		return ok
	}
	contentType, _ := m.header(HeaderContentType)
	complete = walk(contentType, m.Value, 0)
	return all, complete
}
