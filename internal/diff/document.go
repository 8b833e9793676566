package diff

import (
	"crypto/sha256"

	"dedupledger/internal/container"
	"dedupledger/topics/msgkey"
)

// Avro returns the JSON form of a payload, or nil if that is not Avro with a known schema.
// A nil Avro decodes nothing.
type Avro func(payload []byte) []byte

// Document is what a comparison needs of a payload. Its size is bounded by twice maxBytes, so the
// payload can be freed before the next one is read.
type Document struct {
	text         string
	inner        string // the text without its envelopes
	envelopes    string // their names
	encoded      bool   // text does not show inner
	why          string // it cannot be shown
	avro, packed bool
	// Hashes of the payload, of its JSON form if it is Avro, and of what its containers hold.
	payload, decoded, content [sha256.Size]byte
	// The hash of the mode body, and the digest of a PDF's attachments and pages, which count for it.
	body        [sha256.Size]byte
	supplements string
}

// Open decodes and unpacks a payload.
func (a Avro) Open(payload []byte) *Document {
	d, decoded := &Document{}, payload
	if a != nil {
		if text := a(payload); text != nil {
			decoded, d.avro = text, true
		}
	}
	content, m := decoded, &msgkey.Message{Value: decoded}
	switch opened := container.Unpack(m); {
	case opened.Code != "":
		d.why = "is binary, a container without a readable document (" + string(opened.Code) + ")"
		return d
	case opened.Content != nil:
		content, d.packed = opened.Content, true
	}
	if d.supplements = string(m.Supplements); m.Enclosed != nil {
		d.supplements += string(m.Enclosed.Supplements)
	}
	d.text, d.why = readable(content)
	d.inner = d.text
	if w := unwrap(content); w.envelopes != "" {
		if inner, why := readable(w.content); why == "" {
			d.inner, d.envelopes, d.encoded = inner, w.envelopes, w.encoded || d.why != ""
		}
	}
	if d.encoded && d.why != "" {
		d.text, d.why = d.inner, ""
	}
	if d.why == "" {
		d.payload, d.decoded, d.content = sha256.Sum256(payload), sha256.Sum256(decoded), sha256.Sum256(content)
		body, _ := msgkey.NewMode(msgkey.HashBody) // a known name
		d.body, _ = body.Canonical(m)
	}
	return d
}

// Text returns the document without its envelopes, or false if it is binary or too large.
func (d *Document) Text() (string, bool) { return d.inner, d.why == "" }
