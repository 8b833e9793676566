package container

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"slices"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/split"
)

// Kind says what an Item is to its package.
type Kind int

// The kinds of items.
const (
	Attachment Kind = iota // any file that is not known to be something else
	MailText
	Document
	SecondForm // a Factur-X PDF of the invoice that the package also has as XML
)

// Item is a file that is no wrapper, or a wrapper that could not be opened.
type Item struct {
	Place
	// Name is what the package calls its member. The walker adds it to Path.
	Name string

	Kind    Kind
	Content []byte
	// Code says why the item is damaged or may hide a document.
	Code msgkey.Code
	// Attachments and Pages are as in Opened.
	Attachments, Pages []byte
	// Packed means that gzip, a signature, a PDF or a ZIP held the item.
	Packed bool

	inPDF      bool
	inline     bool            // as isInlineFile says of a MailText
	member     *member         // that holds it
	secondForm *Item           // of a Document, from key version 7
	sent       []byte          // Content in its own PDF, signature or SBDH, if it has any
	envelope   []byte          // the SBDH that holds Content as XML
	binary     *msgkey.Message // knows the SBDH that holds Content in base64
}

// Contents is what a record holds inside all its wrappers.
type Contents struct {
	// Items are in the order of the package. There is at least one.
	Items []Item
	// Wrappers names the kinds of packages that were opened, from the outside in. Without any,
	// there is one item, and nobody was asked whether it is a document.
	Wrappers []string
	// Files has the contents of the items, sorted. It leaves out the text of a mail with attachments.
	Files [][]byte
	// Supplements is a digest of what counts beside Files, such as that text. It may be nil.
	Supplements []byte
	// Code says why Files do not identify the record: it is damaged, or may hide a document.
	Code msgkey.Code

	// Document is the only document of a package. Its Supplements cover all else that counts.
	Document *msgkey.Message
	// Companions is set with Document, from key version 7.
	Companions *Companions
	// Several means that the package has several documents. Code then says whether it can be split.
	Several bool
	// HasLinks means that a ZIP or tar has a link, which counts from key version 9.
	HasLinks bool
}

// Inspect opens all wrappers of a value, also inside each other. header may be nil.
func (r Reader) Inspect(value []byte, header split.Lookup) Contents {
	outer := r.OpenOuter(&msgkey.Message{Value: value, Header: header})
	return r.InspectOuter(&outer)
}

// InspectOuter opens the wrappers that remain.
func (r Reader) InspectOuter(o *Outer) Contents {
	c := r.walk(o)
	c.listFiles(r.v7())
	if len(c.Wrappers) == 0 {
		return c
	}

	r.markDocuments(&c)
	first := c.index(Document)
	several := c.count(Document) > 1
	switch {
	case first < 0:
	case c.count(Attachment) > 0 && (several || r.readBatch(c.Items[first].Content, true).Messages > 1):
		c.Several = true
		c.Code = cmp.Or(c.Code, split.CodeAttachments)
		if r.v7() {
			c.Code = cmp.Or(c.pastLimits(), msgkey.ContainerMultipleDocuments)
		}
	case several:
		c.Several = true
		c.Code = msgkey.ContainerMultipleDocuments
	case r.v7():
		c.takeOnlyDocument(&c.Items[first])
	default:
		c.Document = c.message(first)
	}

	if c.Document != nil {
		c.Document.Header = o.m.Header
		c.Document.Container = firstGiven(o.m.Container, o.m.Value)
	}
	return c
}

// OnlyDocument returns the one document in a ZIP or a MIME package, or else m.
func OnlyDocument(m *msgkey.Message) *msgkey.Message {
	if msgkey.Sniff(m.Value) == msgkey.FormatXML {
		return m
	}
	withoutTypes := Reader{}.WithDocuments(func([]byte) bool { return false })
	return cmp.Or(withoutTypes.Inspect(m.Value, m.Header).Document, m)
}

// Main returns the first document in a value's wrappers, or else its first file, to describe a record by.
func (r Reader) Main(value []byte, header split.Lookup) []byte {
	c := r.Inspect(value, header)
	for i := range c.Items {
		if it := &c.Items[i]; it.Kind == Document {
			return firstGiven(it.envelope, it.Content)
		}
	}
	return c.Files[0]
}

func (c *Contents) index(kind Kind) int {
	return slices.IndexFunc(c.Items, func(it Item) bool { return it.Kind == kind })
}

func (c *Contents) count(kind Kind) (n int) {
	for i := range c.Items {
		if c.Items[i].Kind == kind {
			n++
		}
	}
	return n
}

// listFiles runs before documents are marked, so that a new document type does not change its result.
func (c *Contents) listFiles(v7 bool) {
	onlyText := c.count(MailText) == len(c.Items)
	var digests [][]byte
	for i := range c.Items {
		it := &c.Items[i]
		c.Code = cmp.Or(c.Code, it.Code)
		if it.Kind == MailText && !onlyText {
			if !v7 || it.inline {
				digests = append(digests, it.digest())
			}
			continue
		}

		c.Files = append(c.Files, it.Content)
		if it.inPDF {
			digests = append(digests, it.supplements())
		}
	}

	slices.SortFunc(c.Files, bytes.Compare)
	c.Supplements = joinSorted(digests)
	if v7 && !onlyText {
		c.Supplements = append(c.Supplements, c.newAccounts(c.Files)...)
	}
}

// message returns an item as the extractors and the hash of key version 6 read it.
func (c *Contents) message(at int) *msgkey.Message {
	document := &c.Items[at]
	var others [][]byte
	for i := range c.Items {
		switch it := &c.Items[i]; {
		case i == at:
		case it.Kind == SecondForm && bytes.Equal(it.Content, document.Content):
			others = append(others, it.supplements())
		default:
			others = append(others, it.digest())
		}
	}

	m := document.alone()
	m.Supplements = slices.Concat(document.supplements(), joinSorted(others))
	return m
}

func (it *Item) supplements() []byte { return slices.Concat(it.Attachments, it.Pages) }

func (it *Item) digest() []byte {
	sum := sha256.Sum256(it.Content)
	return append(sum[:], it.supplements()...)
}

func joinSorted(digests [][]byte) []byte {
	slices.SortFunc(digests, bytes.Compare)
	return slices.Concat(digests...)
}

func firstGiven(preferred, other []byte) []byte {
	if preferred != nil {
		return preferred
	}
	return other
}
