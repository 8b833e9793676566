package container

import (
	"bytes"
	"io"
	"slices"

	"github.com/ledongthuc/pdf"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/doctype"
)

// embeddedDocument is XML that a PDF has under a name which no standard gives it.
type embeddedDocument struct {
	stream  pdf.Value
	xml     []byte
	invoice string // its key, if it is one
}

// documentByContent returns the document of a PDF that has none of the names of invoiceRank.
func (f *pdfFile) documentByContent(found *invoices) ([]byte, msgkey.Code) {
	all, code := f.embeddedDocuments(found.catalog)
	if code != "" {
		return nil, code
	}
	if len(all) == 0 {
		return nil, msgkey.PDFNoInvoice
	}

	// An invoice may have its order attached, or come in two syntaxes. The order of attachments must not count.
	slices.SortFunc(all, func(a, b embeddedDocument) int { return bytes.Compare(a.xml, b.xml) })
	firstInvoice := slices.IndexFunc(all, func(d embeddedDocument) bool { return d.invoice != "" })
	main := all[max(firstInvoice, 0)]
	for _, other := range all {
		otherInvoice := other.invoice != "" && other.invoice != main.invoice
		if otherInvoice || main.invoice == "" && !bytes.Equal(other.xml, main.xml) {
			return nil, msgkey.PDFMultipleInvoices
		}
	}

	found.streams = []pdf.Value{main.stream}
	found.pagesCount = main.invoice == "" // they may show an invoice, and the XML be only its order
	return main.xml, ""
}

func (f *pdfFile) embeddedDocuments(catalog pdf.Value) (all []embeddedDocument, code msgkey.Code) {
	reader := f.budget.reader
	for _, stream := range embeddedStreams(catalog) {
		if !f.startsAsXML(stream) {
			continue
		}

		xml, code := f.content(stream)
		if code != "" {
			return nil, code
		}
		if reader.IsDocument(xml) {
			all = append(all, embeddedDocument{stream, xml, reader.moneyKey(xml)})
		}
	}
	return all, ""
}

// startsAsXML unpacks only the start of a stream, so that other attachments do not use up the budget.
func (f *pdfFile) startsAsXML(stream pdf.Value) bool {
	const look, cost = 256, 4 << 10
	defer func() { _ = recover() }() // the library panics at a filter that it lacks, such as JPEG's

	f.lexed -= cost
	if f.lexed < 0 || !isBounded(stream.Key("Filter"), stream.Key("DecodeParms")) {
		return false
	}
	start, _ := io.ReadAll(io.LimitReader(stream.Reader(), look)) // content reports any damage of XML
	return msgkey.Sniff(start) == msgkey.FormatXML
}

// moneyKey returns the key of an invoice, or of another document of the class money, or "".
func (r Reader) moneyKey(xml []byte) string {
	if d := r.ReadType(xml); d != nil && d.Type.Class == doctype.Money {
		return d.Key()
	}

	m := &msgkey.Message{Value: xml}
	found, code := documentFormats.Extract(m)
	if code != "" {
		return ""
	}
	if d := doctype.ReadIDoc(xml, found.FullKey()); d != nil {
		return d.Key()
	}
	if id := documentFormats.Identify(m, &found); id.Money {
		return id.Key
	}
	return ""
}
