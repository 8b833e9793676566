package msgkey

import "bytes"

// Part is a part of a MIME entity.
type Part struct {
	Content []byte // without its transfer encoding
	header  []byte
}

// Header finds a field of the part's header, in the way of Message.Header.
func (p Part) Header(name string, back int) ([]byte, bool) {
	value := headerField(p.header, name)
	return value, value != nil && back == 0
}

// Parts returns the direct parts of a MIME entity, without signatures. An entity that is not
// multipart has one. The code is KeyNotFound for a value that is no MIME, MIMEBroken, or
// ContainerTooManyFiles if there are more than limit.
func (m *Message) Parts(limit int) ([]Part, Code) {
	e, code := m.entity()
	if code != "" {
		return nil, code
	}

	var parts []Part
	for range limit {
		next := e.lone
		last, ok := true, true
		if e.parts {
			next, last, ok = e.next()
		}
		if !ok {
			return nil, MIMEBroken
		}

		if !isSignature(headerField(next.header, HeaderContentType)) {
			decoded, ok := decodePart(next)
			if !ok {
				return nil, MIMEBroken
			}
			parts = append(parts, decoded)
		}

		if last && e.parts && mentionsContentType(e.body) { // a second message follows
			return nil, MIMEBroken
		} else if last {
			return parts, ""
		}
	}
	return nil, ContainerTooManyFiles
}

// entity is stricter than readEntity, because any text may begin with dashes or with "Name: value".
func (m *Message) entity() (entity, Code) {
	p := clean(m.Value)
	// A gateway that has unpacked a message may have left its Content-Type.
	if contentType, _ := m.header(HeaderContentType); isMultipart(contentType) {
		if e, ok := entityOf(contentType, p.data); ok {
			return e, ""
		}
	}

	if hasPrefix(p.data, "From ") { // the first line of a mail in an mbox file
		_, mail, _ := bytes.Cut(p.data, []byte("\n"))
		p = clean(mail)
	}
	if p.format != FormatMIME || p.utf16 {
		return entity{}, KeyNotFound
	}

	header, _, _ := splitHeader(p.data)
	isMail := headerField(header, "from") != nil && headerField(header, HeaderMessageID) != nil
	if !isMail && !endsWithFirstDelimiter(p.data) && headerField(header, HeaderContentType) == nil {
		return entity{}, KeyNotFound
	}

	e, ok := readEntity(nil, p)
	if !ok {
		return entity{}, MIMEBroken
	}
	return e, ""
}

// endsWithFirstDelimiter recognizes the body of a multipart entity whose first part has no type.
func endsWithFirstDelimiter(data []byte) bool {
	line, _, _ := bytes.Cut(data, []byte("\n"))
	delimiter := trimBlanks(line)
	rest, closed := bytes.CutSuffix(trimBlanks(data), []byte("--"))
	return closed && hasPrefix(delimiter, "--") && bytes.ContainsFunc(delimiter, isAlphanumeric) && bytes.HasSuffix(rest, delimiter)
}

func mentionsContentType(text []byte) bool {
	return bytes.Contains(bytes.ToLower(text), []byte(HeaderContentType+":"))
}

func decodePart(p part) (Part, bool) {
	// Without a blank line before it, content would be taken for a header and be lost.
	if len(p.body) == 0 && len(trimBlanks(p.header)) > 0 && !headerLines(append(bytes.Clone(p.header), "\n\n"...)) {
		return Part{}, false
	}

	if p.encoding() == unknownEncoding {
		p.header = encodingComment.ReplaceAll(p.header, []byte("$1"))
	}
	content, ok := p.decoded(len(p.body))
	return Part{Content: content, header: p.header}, ok
}
