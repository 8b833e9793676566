package msgkey

import (
	"bytes"
	"encoding/base64"
)

// maxEncodedSOAP limits a SOAP part with a transfer encoding, because decoding copies it. A few
// kilobytes are usual.
const maxEncodedSOAP = 4 << 20

// fromAS4 is the extractor "as4": as4:{PartyId of From}/{MessageId} of the one
// eb:UserMessage. The AS4 profile of ebMS 3.0 detects duplicates by the
// MessageId, which a retry keeps; RefToMessageId and the Message-ID of MIME are
// not used. The key includes From, so that no access point can use up another's IDs.
func fromAS4(m *Message, p payload, with *settings) (Found, Code, bool) {
	contentType, _ := m.header(HeaderContentType)
	if p.format == Empty {
		return Found{}, EmptyPayload, true
	}
	e, ok := readEntity(contentType, p)
	if !ok {
		return Found{}, AS4BadMultipart, true
	}
	if !e.mime && p.format != FormatXML {
		return Found{}, AS4NoSOAPPart, false
	}
	soap, code := e.soapPart(with.Lenient)
	if code != "" {
		return Found{}, code, true
	}
	from, id, code := as4FromSOAP(soap)
	if code != "" {
		return Found{}, code, e.mime || code != AS4NotSOAP
	}
	return newKey("as4", Field{from}, Field{id}), "", true
}

// soapPart finds the SOAP part. Unless lenient, it requires the closing delimiter: a message that
// was cut off in a later part would otherwise take the key of the complete one.
func (e *entity) soapPart(lenient bool) ([]byte, Code) {
	root := e.lone
	if e.parts {
		var closed, ok bool
		root, closed, ok = e.root()
		completeEnough := closed || lenient
		if !ok || !completeEnough {
			return nil, AS4BadMultipart
		}
	}
	soap, ok := root.decoded(maxEncodedSOAP)
	if !ok {
		return nil, AS4NoSOAPPart
	}
	if e.mime && !bytes.HasPrefix(clean(soap).data, []byte("<")) {
		return nil, AS4NoSOAPPart
	}
	return soap, ""
}

// root is the part whose Content-ID is start, else the first (RFC 2387 §3.2).
// It reads all parts, up to the closing delimiter or the last that is there.
func (e *entity) root() (root part, closed, ok bool) {
	m := e.multipart
	for foundStart := false; !closed; {
		p, last, more := m.next()
		if !more {
			return root, false, ok
		}
		closed = last
		first := !ok
		isStart := len(m.start) > 0 && bytes.Equal(p.contentID(), m.start)
		if first || (isStart && !foundStart) {
			root, ok = p, true
			foundStart = isStart
		}
	}
	return root, closed, ok
}

func (p part) contentID() []byte { return withoutBrackets(headerField(p.header, "content-id")) }

// decoded removes a body's transfer encoding. ok is false if that is malformed or unknown, or if an
// encoded body has more than limit bytes.
func (p part) decoded(limit int) (body []byte, ok bool) {
	switch encoding := p.encoding(); {
	case encoding == identity:
		return p.body, true
	case len(p.body) > limit:
		return nil, false
	case encoding == base64Encoding:
		// This is faster, but only the stream accepts some padding inside the body.
		if decoded, err := base64.StdEncoding.AppendDecode([]byte{}, p.body); err == nil {
			return decoded, true
		}
	}

	from, ok := p.reader()
	if !ok {
		return nil, false
	}
	all := bytes.NewBuffer(make([]byte, 0, len(p.body)+bytes.MinRead))
	_, err := all.ReadFrom(from)
	return all.Bytes(), err == nil
}
