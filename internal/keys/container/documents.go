package container

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/doctype"
	"dedupledger/internal/keys/xmlspan"
)

// IsDocument reports whether a value has one of the formats of package msgkey, even if it is damaged.
func IsDocument(value []byte) bool {
	if hasInvoiceRoot(value) {
		return true
	}
	is, _ := ReadDocument(value)
	return is
}

// hasInvoiceRoot recognizes most invoices in UBL and CII without parsing them. It shows the
// extractors the empty root element: one that knows it misses the invoice's number.
func hasInvoiceRoot(value []byte) bool {
	root, isXML := xmlspan.Root(value)
	if !isXML || !root.Is("Invoice") && !root.Is("CreditNote") && !root.Is("CrossIndustryInvoice") {
		return false
	}
	_, fault := ReadDocument(slices.Concat(value[:root.Inner], endTag(root)))
	return fault == msgkey.UBLMissingID || fault == msgkey.CIIMissingID
}

func endTag(e xmlspan.Element) []byte { return slices.Concat([]byte("</"), e.Name, []byte(">")) }

// EnvelopeHeader returns a Standard Business Document without what follows its header, and nil for any other value.
func EnvelopeHeader(value []byte) []byte {
	root, isXML := xmlspan.Root(value)
	if !isXML || !root.Is("StandardBusinessDocument") {
		return nil
	}
	first, _, _ := xmlspan.Children(value, root, 0)
	if len(first) == 0 {
		return nil
	}
	return slices.Concat(value[:first[0].End], endTag(root))
}

// markDocuments tells the documents and their second forms from the other items.
func (r Reader) markDocuments(c *Contents) {
	var documents []*Item
	for i := range c.Items {
		it := &c.Items[i]
		if it.envelope != nil && !IsDocument(it.envelope) { // only UBL and CII are read inside their SBDH
			it.envelope = nil
		}

		readable := it.Code == "" || it.Code == msgkey.PayloadEncrypted // perhaps only in one element
		if it.envelope != nil || readable && r.IsDocument(it.Content) {
			it.Kind = Document
			documents = append(documents, it)
		}
	}

	if !r.v7() {
		markSecondFormByKey(documents)
		return
	}

	r.markSecondForms(documents)
	for i := range c.Items {
		if it := &c.Items[i]; it.Kind == MailText && it.inline && len(documents) > 0 {
			it.Kind = Attachment
		}
	}
}

// identify returns the key that a numbered document has under the default options.
func (r Reader) identify(value []byte) msgkey.Identity {
	m := &msgkey.Message{Value: value}
	found, _ := documentFormats.Extract(m)
	if slices.Contains(msgkey.DocumentFormats(), found.Extractor) {
		return documentFormats.Identify(m, &found)
	}

	d := r.ReadType(value)
	if found.Extractor == msgkey.IDoc {
		d = doctype.ReadIDoc(value, found.FullKey())
	}
	if d == nil || !d.Type.Numbered() {
		return msgkey.Identity{}
	}
	return msgkey.Identity{Key: d.Key(), Type: d.Type.Name, Money: d.Type.Class == doctype.Money}
}

// keyFields reads the key of a document, or that of an XML invoice: {scheme}:{type}/{seller}/{number}/{year}.
func keyFields(key string) docalias.Alias {
	if fields, is := docalias.Parse(key); is {
		return fields
	}
	if f := strings.Split(key, "/"); len(f) >= 4 {
		return docalias.Alias{Type: f[0], Sender: f[1], Number: f[2], Year: f[3]}
	}
	return docalias.Alias{}
}

// numberOf returns a document's number as its sender writes it, or "".
func (r Reader) numberOf(value []byte) string {
	id := r.identify(value)
	encoded, _, _ := strings.Cut(cmp.Or(id.Number, keyFields(id.Key).Number), ":")
	number, _ := url.PathUnescape(encoded) // a key is well encoded
	return number
}
