package diff

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"net/textproto"
	"regexp"
	"strings"

	"dedupledger/internal/payload/container"
)

const (
	maxEnvelopes = 4
	maxParts     = 20
	// maxWrapped is larger than maxBytes, because an envelope may hold a PDF in base64.
	maxWrapped = 8 << 20
)

// wrapped is a document with the envelopes that held it.
type wrapped struct {
	content   []byte
	envelopes string // their names
	encoded   bool   // the payload does not show the document's text
	packed    bool
	pdf       supplements
}

// unwrap takes a document out of MIME, SOAP and a Standard Business Document. An envelope
// that is malformed, or holds no single document, stays.
func unwrap(content []byte) wrapped {
	w := wrapped{content: content}
	for i := 0; i < maxEnvelopes && len(w.content) <= maxWrapped; i++ {
		name, inner := openEnvelope(w.content)
		opened := container.Open(inner)
		if opened.Code != "" || len(bytes.TrimSpace(inner)) == 0 {
			break
		}
		if opened.Content != nil {
			inner, w.packed, w.pdf = opened.Content, true, supplementsOf(opened)
		}
		w.content, w.envelopes, w.encoded = inner, w.envelopes+name, w.encoded || !bytes.Contains(w.content, inner)
	}
	return w
}

var (
	mimeStart = regexp.MustCompile(`^(?i:([!-9;-~]+:.*\n([ \t].*\n)*)*content-type:)`)
	xmlStart  = regexp.MustCompile(`<([\w.-]+:)?(StandardBusinessDocument|Envelope|BinaryContent)[\s>]`)
)

func openEnvelope(content []byte) (name string, inner []byte) {
	content = bytes.TrimLeft(content, "\ufeff"+space)
	switch head := content[:min(len(content), maxHead)]; {
	case bytes.HasPrefix(head, []byte("<")) && xmlStart.Match(head):
		return openXML(content)
	case bytes.HasPrefix(head, []byte("--")): // the Content-Type was a header of the record
		boundary, _, _ := bytes.Cut(head[2:], []byte("\n"))
		return "MIME", onlyPart(bytes.NewReader(content), strings.TrimSpace(string(boundary)))
	case mimeStart.Match(head):
		body := bufio.NewReader(bytes.NewReader(content))
		if header, err := textproto.NewReader(body).ReadMIMEHeader(); err == nil {
			return "MIME", entity(header, body)
		}
	}
	return "", nil
}

// openXML returns the elements that an envelope holds beside its header.
func openXML(content []byte) (name string, inner []byte) {
	text, ok := decode(content)
	d := newXMLDecoder(text)
	for depth := 0; ok; {
		from := d.InputOffset()
		token, err := d.Token()
		if err != nil {
			if errors.Is(err, io.EOF) {
				return name, inner
			}
			break
		}
		start, opens := token.(xml.StartElement)
		switch local := start.Name.Local; {
		case !opens:
			if _, closes := token.(xml.EndElement); closes {
				depth--
			}
		case depth == 0 && name == "" && local == "BinaryContent":
			var encoded string
			err = d.DecodeElement(&encoded, &start)
			return local, onlyIf(err == nil && strings.TrimSpace(text[d.InputOffset():]) == "", fromBase64(encoded))
		case depth == 0 && name == "" && (local == "StandardBusinessDocument" || local == "Envelope" && strings.Contains(start.Name.Space, "soap")):
			name, depth = local, 1
		case depth == 0:
			return "", nil
		case depth == 1 && name == "Envelope" && local == "Body":
			depth++
		case depth == 1 && (local == "StandardBusinessDocumentHeader" || name == "Envelope" && local == "Header"):
			ok = d.Skip() == nil
		default:
			ok = d.Skip() == nil
			inner = append(inner, text[from:d.InputOffset()]...)
		}
	}
	return "", nil
}

func onlyIf(ok bool, content []byte) []byte {
	if ok {
		return content
	}
	return nil
}

func fromBase64(text string) []byte {
	content, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text), ""))
	return onlyIf(err == nil, content)
}

// entity returns the document in a MIME entity. It leaves a nested multipart for the next round.
func entity(header textproto.MIMEHeader, body io.Reader) []byte {
	content, err := io.ReadAll(body)
	if strings.EqualFold(header.Get("Content-Transfer-Encoding"), "base64") {
		content = fromBase64(string(content))
	}
	kind, params, _ := mime.ParseMediaType(header.Get("Content-Type")) // without one it is a document
	if strings.HasPrefix(kind, "multipart/") {
		if at := bytes.Index(content, []byte("--"+params["boundary"])); at > 0 {
			content = content[at:]
		}
	}
	return onlyIf(err == nil, content)
}

// onlyPart returns the part that is neither a signature nor the empty SOAP envelope of AS4.
func onlyPart(body io.Reader, boundary string) (document []byte) {
	parts := multipart.NewReader(body, boundary)
	for range maxParts {
		part, err := parts.NextPart()
		if err != nil {
			return onlyIf(err == io.EOF, document) // a wrapped EOF means a truncated body
		}
		content := entity(part.Header, part)
		if strings.Contains(part.Header.Get("Content-Type"), "pkcs7-signature") || isEmptyEnvelope(content) {
			continue
		}
		if document != nil || content == nil {
			return nil
		}
		document = content
	}
	return nil
}

func isEmptyEnvelope(content []byte) bool {
	if !xmlStart.Match(content[:min(len(content), maxHead)]) {
		return false
	}
	name, inner := openXML(content)
	return name == "Envelope" && inner == nil
}
