package diff

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"

	"dedupledger/client"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/doctype"
)

// Avro returns the JSON form of a payload, or nil if that is not Avro with a known schema.
// A nil Avro decodes nothing.
type Avro func(payload []byte) []byte

// Document is what a comparison needs of a payload. Its size is bounded by six times maxBytes, so the
// payload can be freed before the next one is read.
type Document struct {
	types  *doctype.Catalog // of its reader; they name further accounts
	frozen *Document        // a package as AccountsHash reads it, or nil

	text         string
	inner        string // the text without its envelopes
	envelopes    string // their names
	encoded      bool   // text does not show inner
	why          string // it cannot be shown
	avro, packed bool
	pdf          supplements
	companions   []companion
	// Hashes of the payload, of its JSON form if it is Avro, and of what its containers hold.
	payload, decoded, content [sha256.Size]byte
	body                      [sha256.Size]byte // the hash of the mode body, without indentation
}

// maxWrapped is larger than maxBytes, because an envelope may hold a PDF in base64.
const maxWrapped = 8 << 20

// indentation is the white space between XML tags. The mode body counts it, but it repairs nothing.
var indentation = regexp.MustCompile(`>\s+<`)

// Open unpacks a payload with the reader of its flow.
func Open(reader container.Reader, payload []byte) *Document { return Avro(nil).Open(reader, payload) }

// Open also decodes Avro.
func (a Avro) Open(reader container.Reader, payload []byte) *Document {
	d := a.open(reader, reader.Types(), payload)
	if !d.avro && (d.envelopes != "" || container.Is(payload)) {
		d.frozen = openFrozen(d.types, payload)
	}
	return d
}

// openFrozen chooses a package's main file as every release does, because stored hashes depend on that.
func openFrozen(types *doctype.Catalog, payload []byte) *Document {
	return Avro(nil).open(container.Frozen(), types, payload)
}

func (a Avro) open(reader container.Reader, types *doctype.Catalog, payload []byte) *Document {
	d, decoded := &Document{types: types}, payload
	if a != nil {
		if text := a(payload); text != nil {
			decoded, d.avro = text, true
		}
	}
	d.payload = sha256.Sum256(payload)
	d.decoded = sha256.Sum256(decoded)

	m := &msgkey.Message{Value: decoded}
	outer := reader.OpenOuter(m)
	d.content = sha256.Sum256(m.Value)
	if code := outer.Result().Code; code != "" {
		d.why = closed(code)
		return d
	}

	contents := reader.InspectOuter(&outer)
	sortItems(contents.Items)
	main := &contents.Items[0]
	d.companions = companionsOf(contents.Items[1:])
	d.pdf = supplementsIn(main)
	d.packed = main.Packed
	d.envelopes = strings.Join(contents.Wrappers, " ")
	if m.Enclosed != nil {
		d.envelopes += " enclosed"
	}

	// An XML envelope can be read, and a repair may lie in it. A mail or a ZIP is not shown.
	shown := m.Value
	if len(contents.Wrappers) > 0 && msgkey.Sniff(shown) != msgkey.FormatXML {
		shown = main.Content
		if contents.Document != nil {
			shown = contents.Document.Value
		}
	}
	d.encoded = len(shown) != len(m.Value) || bytes.Contains(shown, []byte("BinaryContent")) || m.Enclosed != nil
	d.read(shown, main)
	return d
}

func closed(code msgkey.Code) string {
	return "is binary, a container without a readable document (" + string(code) + ")"
}

// read takes the texts of the main document, with and without its XML envelope.
func (d *Document) read(shown []byte, main *container.Item) {
	d.inner, d.why = readable(main.Content)
	if isPDF(main.Content) || d.why != "" && main.Code != "" && main.Code != msgkey.EmptyPayload {
		d.why = closed(cmp.Or(main.Code, msgkey.PDFNoInvoice))
	}
	if d.why != "" && len(d.companions) == 0 {
		d.content = sha256.Sum256(main.Content)
	}

	d.text = d.inner
	if len(shown) != len(main.Content) {
		switch text, why := readable(shown); {
		case why != "":
			d.encoded = true
		case d.why != "": // the envelope shows its file's checksum
			d.text = text
			d.inner = text
			d.why = ""
		default:
			d.text = text
		}
	}

	if d.why == "" && len(shown) <= maxWrapped {
		body, _ := msgkey.NewMode(msgkey.HashBody) // a known name
		d.body, _ = body.Canonical(&msgkey.Message{Value: indentation.ReplaceAllLiteral(shown, []byte("><"))})
	}
}

// parseWith is parse, and marks the accounts that the document's type names.
func parseWith(text string, types *doctype.Catalog) *tree {
	t := parse(text)
	if t == nil {
		return nil
	}
	for _, n := range t.declaredAccounts(text, types) {
		n.declared = true
	}
	return t
}

// Text returns the document without its envelopes, or false if it is binary or too large.
func (d *Document) Text() (string, bool) { return d.inner, d.why == "" }

// supplements are short checksums of what counts in a PDF beside its XML. Each is "" if there is nothing.
type supplements struct{ pages, attachments string }

func supplementsIn(it *container.Item) supplements {
	short := func(digest []byte) string {
		if len(digest) == 0 {
			return ""
		}
		return fmt.Sprintf("checksum %.6x", sha256.Sum256(digest))
	}
	return supplements{short(it.Pages), short(it.Attachments)}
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
