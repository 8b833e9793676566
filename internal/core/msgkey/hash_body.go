package msgkey

import (
	"bufio"
	"crypto/sha256"
	"slices"
)

// Up to these sizes the form of EDI needs no allocation, without and with kept buffers.
const (
	smallForm = 2 << 10
	keptForm  = 64 << 10
)

// bodySum hashes the business content of a message.
func (m Mode) bodySum(msg *Message) ([sha256.Size]byte, bool) {
	b := bodyHasher{mode: &m, budget: maxBodyUnpacked, kept: msg.kept}
	defer func() { msg.remarked, msg.hasXML = b.remarked, b.hasXML }()
	if sum, ok := b.enclosedSum(msg.Enclosed); ok {
		return sum, true
	}
	p := bodyPayload(msg.Value)
	var contentType []byte
	if p.format == FormatMIME || p.format == Unknown {
		contentType, _ = msg.header(HeaderContentType)
	}
	if sum, ok := b.sum(contentType, p); ok || msg.Container == nil {
		return sum, ok
	}
	return opaqueSum(msg.Value), true
}

// bodyPayload detects formats as key version 3 does. The version is part of the form.
func bodyPayload(value []byte) payload {
	return (&settings{Version: Version3}).prepare(value)
}

// bodyHasher holds the limits that the nested parts of one message share.
type bodyHasher struct {
	mode             *Mode
	budget           int // bytes that may still be unpacked
	depth            int // of MIME in MIME
	kept             *buffers
	remarked, hasXML bool
}

// with mixes remarks into a hash, and notes whether there were any.
func (b *bodyHasher) with(r remarks, sum [sha256.Size]byte) [sha256.Size]byte {
	b.remarked = b.remarked || len(r) > 0
	return extend(sum, "remarks", r)
}

// sum reports false for a payload that it cannot read, or that is only an envelope.
func (b *bodyHasher) sum(contentType []byte, p payload) ([sha256.Size]byte, bool) {
	switch {
	case p.utf16:
		return [sha256.Size]byte{}, false
	case p.format == FormatXML:
		return b.xmlSum(p.data, &sbdhCheck{})
	case p.format == FormatJSON:
		return sumOf(b.kept, len(p.data), func(w *bufio.Writer) bool { return writeJSON(w, p.data, b.kept.memo(), b.mode.ignored, false) })
	case p.format == FormatMIME, p.format == Unknown:
		b.kept = nil // parts may share a buffer, so a slice does not identify its content
		return b.mimeSum(contentType, p)
	default:
		return b.segmentsSum(p)
	}
}

func (b *bodyHasher) xmlSum(data []byte, header *sbdhCheck) ([sha256.Size]byte, bool) {
	sum, ok := sumOf(b.kept, len(data), func(w *bufio.Writer) bool { return writeXML(w, data, b.mode, header) })
	b.hasXML = true
	if b.mode.bare {
		return sum, ok
	}
	return b.with(header.finish(), sum), ok
}

// enclosedSum hashes XML from Peppol's BinaryContent as if it stood in the envelope itself.
func (b *bodyHasher) enclosedSum(inner *Message) (sum [sha256.Size]byte, ok bool) {
	if inner == nil || inner.sbdh == nil {
		return sum, false
	}
	p, header := bodyPayload(inner.Value), *inner.sbdh
	if p.format != FormatXML || p.utf16 {
		return sum, false
	}
	header.remarks, header.endpoints = slices.Clone(header.remarks), nil
	sum, ok = b.xmlSum(p.data, &header)
	return inner.withSupplements(sum), ok
}

// segmentsSum hashes a format that consists of segments or records.
func (b *bodyHasher) segmentsSum(p payload) (sum [sha256.Size]byte, ok bool) {
	var form []byte
	if b.kept != nil {
		form = b.kept.form[:0]
	} else {
		form = make([]byte, 0, smallForm)
	}
	form = slices.Grow(form, len(p.data)+len(p.format)+8)
	form = append(append(form, p.format...), 0)
	var r remarks
	switch p.format {
	case FormatEDIFACT:
		form, r, ok = edifactBody(form, p.data)
	case FormatTradacoms:
		form, r, ok = tradacomsBody(form, p.data)
	case FormatX12:
		form, r, ok = x12Body(form, p.data)
	case FormatHL7:
		form, r, ok = hl7Body(form, p.data)
	case formatIDoc:
		form, ok = idocBody(form, p.data)
	case formatVDA:
		form, r, ok = vdaBody(form, p.data)
	default:
	}
	if !ok {
		return sum, false
	}
	if b.mode.timeless {
		form = withoutTime(form, b.mode.masks)
	}
	return b.with(r, sha256.Sum256(form)), true
}

// opaqueSum hashes content that has no form. The prefix keeps it apart from all forms.
func opaqueSum(content []byte) [sha256.Size]byte {
	h := sha256.New()
	_, _ = h.Write([]byte("bytes\x00"))
	_, _ = h.Write(content)
	return [sha256.Size]byte(h.Sum(nil))
}
