package msgkey

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"io"
	"unicode/utf8"
)

const (
	maxBodyUnpacked = 32 << 20 // bytes of all gzip parts of a message
	maxBodyDepth    = 4        // MIME in MIME
	maxBodyParts    = 1000     // of one entity
)

// mimeSum hashes the bodies of the parts in order, without signatures and empty SOAP
// envelopes. A message with one document has the hash of that document.
func (b *bodyHasher) mimeSum(contentType []byte, p payload) (sum [sha256.Size]byte, ok bool) {
	e, ok := readEntity(contentType, p)
	switch {
	case !ok || !e.mime || b.depth == maxBodyDepth:
		return sum, false
	case !e.parts && headerField(e.lone.header, HeaderContentType) == nil:
		return sum, false // text whose first lines only look like a header
	}
	b.depth++
	defer func() { b.depth-- }()
	var sums []byte
	if e.parts {
		sums, ok = b.appendParts(nil, e.multipart)
	} else {
		sums, ok = b.appendContent(nil, e.lone)
	}
	switch {
	case !ok || len(sums) == 0:
		return sum, false
	case len(sums) == sha256.Size:
		return [sha256.Size]byte(sums), true
	}
	return sha256.Sum256(append([]byte("mime\x00"), sums...)), true
}

func (b *bodyHasher) appendParts(sums []byte, all multipart) ([]byte, bool) {
	for range maxBodyParts {
		next, closed, ok := all.next()
		if !ok {
			break
		}
		if sums, ok = b.appendContent(appendText(sums, ownFields(next.header)), next); !ok {
			break
		}
		if closed {
			return appendText(sums, trimBlanks(all.body)), true // and the epilogue
		}
	}
	return nil, false
}

// ownFields returns the fields of a part's header that MIME does not define. They count,
// because text between lines of dashes can pass for a header.
func ownFields(header []byte) (own []byte) {
	for len(header) > 0 {
		field := header[:fieldEnd(header)]
		header = header[len(field):]
		if name := bytes.ToLower(head(field, len("mime-version"))); !hasPrefix(name, "content-") && !hasPrefix(name, "mime-version") {
			own = append(own, field...)
		}
	}
	return own
}

func appendText(sums, text []byte) []byte {
	if len(text) == 0 {
		return sums
	}
	sum := opaqueSum(text)
	return append(sums, sum[:]...)
}

// appendContent appends the hash of a part, unless it holds no document.
func (b *bodyHasher) appendContent(sums []byte, p part) ([]byte, bool) {
	contentType := headerField(p.header, HeaderContentType)
	if isSignature(contentType) {
		return sums, true
	}
	content, ok := b.contentOf(p)
	if !ok {
		return nil, false
	}
	inner := bodyPayload(content)
	sum, ok := b.sum(contentType, inner)
	switch {
	case ok:
	case inner.format == FormatXML && !inner.utf16 && isBareEnvelope(inner.data):
		return sums, true
	default:
		sum = b.with(charsetRemarks(contentType, content), opaqueSum(content))
	}
	return append(sums, sum[:]...), true
}

func isSignature(contentType []byte) bool {
	switch mediaType(contentType) {
	case "application/pkcs7-signature", "application/x-pkcs7-signature", "application/pgp-signature":
		return true
	}
	return false
}

// charsetRemarks records the declared character set of text that depends on it. That is mixed into
// the body hash, so changing it changes stored hashes; see remarks.
func charsetRemarks(contentType, content []byte) (r remarks) {
	set := bytes.ToLower(parameter(head(contentType, maxMIMEHeader), "charset"))
	if len(set) > 0 && !onlyASCII(content) && (string(set) != "utf-8" || !utf8.Valid(content)) {
		r.add("charset", 0, set)
	}
	return r
}

// contentOf removes a part's transfer encoding and gzip. What only begins like gzip counts
// as it is.
func (b *bodyHasher) contentOf(p part) ([]byte, bool) {
	content, ok := p.decoded(len(p.body))
	if !ok || !hasPrefix(content, "\x1f\x8b") {
		return content, ok
	}
	z, err := gzip.NewReader(bytes.NewReader(content))
	if err != nil {
		return content, true
	}
	unpacked, err := io.ReadAll(io.LimitReader(z, int64(b.budget)+1))
	if b.budget -= len(unpacked); err != nil {
		unpacked = content
	}
	return unpacked, b.budget >= 0
}
