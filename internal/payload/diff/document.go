package diff

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"

	"dedupledger/client"
	"dedupledger/internal/payload/container"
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
	pdf          supplements
	// Hashes of the payload, of its JSON form if it is Avro, and of what its containers hold.
	payload, decoded, content [sha256.Size]byte
	body                      [sha256.Size]byte // the hash of the mode body, without indentation
}

// indentation is the white space between XML tags. The mode body counts it, but it repairs nothing.
var indentation = regexp.MustCompile(`>\s+<`)

// Open decodes and unpacks a payload.
func (a Avro) Open(payload []byte) *Document {
	d, decoded := &Document{}, payload
	if a != nil {
		if text := a(payload); text != nil {
			decoded, d.avro = text, true
		}
	}
	content := decoded
	switch opened := container.Unpack(&msgkey.Message{Value: decoded}); {
	case opened.Code != "":
		d.why = "is binary, a container without a readable document (" + string(opened.Code) + ")"
		return d
	case opened.Content != nil:
		content, d.packed, d.pdf = opened.Content, true, supplementsOf(opened)
	}
	d.payload, d.decoded, d.content = sha256.Sum256(payload), sha256.Sum256(decoded), sha256.Sum256(content)
	large := len(content) > maxWrapped
	if large {
		content = withoutFiles(content)
	}
	d.text, d.why = readable(content)
	d.inner = d.text
	if w := unwrap(content); w.envelopes != "" {
		if inner, why := readable(w.content); why == "" {
			d.inner, d.envelopes, d.encoded = inner, w.envelopes, w.encoded || d.why != ""
			d.pdf, d.packed = cmp.Or(w.pdf, d.pdf), d.packed || w.packed
		}
	}
	if d.encoded && d.why != "" {
		d.text, d.why = d.inner, ""
	}
	if d.why == "" && !large {
		body, _ := msgkey.NewMode(msgkey.HashBody) // a known name
		d.body, _ = body.Canonical(&msgkey.Message{Value: indentation.ReplaceAllLiteral(content, []byte("><"))})
	}
	return d
}

// Text returns the document without its envelopes, or false if it is binary or too large.
func (d *Document) Text() (string, bool) { return d.inner, d.why == "" }

// supplements are short checksums of what counts in a PDF beside its XML. Each is "" if there is nothing.
type supplements struct{ pages, attachments string }

func supplementsOf(o container.Opened) supplements {
	short := func(digest []byte) string {
		if len(digest) == 0 {
			return ""
		}
		return fmt.Sprintf("checksum %.6x", sha256.Sum256(digest))
	}
	return supplements{short(o.Pages), short(o.Attachments)}
}

func (a supplements) changesTo(b supplements) (all []client.FieldChange) {
	for _, c := range []client.FieldChange{{Name: "PDF pages", Old: a.pages, New: b.pages}, {Name: "PDF attachments", Old: a.attachments, New: b.attachments}} {
		if c.Old != c.New {
			c.Kind, c.Where = kindOf(c.Old != "", c.New != ""), "open both files to see the change"
			all = append(all, c)
		}
	}
	return all
}
