package msgkey

import (
	"bufio"
	"cmp"
	"encoding/hex"
	"slices"
	"strings"
)

// NamesInvoice reports whether the key is the number of an XML invoice, which needs no alias.
func (f Found) NamesInvoice() bool {
	return slices.Contains([]string{CII, FatturaPA, KSeF}, f.Extractor) || f.Extractor == UBL && isUBLInvoice(f.full)
}

func isUBLInvoice(key string) bool {
	_, kind, _ := strings.Cut(key, ":")
	return !isUpper(kind[0]) || strings.HasPrefix(kind, "DebitNote/") || strings.HasPrefix(kind, "FreightInvoice/")
}

// AsEnvelope returns the primary key for a flow with the alias document. UBL has no control
// number, so the key of any type but invoices gets a hash of the record. It then names one
// transmission, and the alias alone says what the document's number means.
func (f Found) AsEnvelope(m *Message) Found {
	if f.Extractor != UBL || isUBLInvoice(f.full) || strings.Contains(f.full, "/sha256:") {
		return f
	}
	sum := PayloadSHA256(m.raw())
	f.full += "/sha256:" + hex.EncodeToString(sum[:contentHex/2])
	f.Key = Version4.Shorten(f.full)
	return f
}

// fromXMLDocument gives UBL and cXML the alias of an interchange's documents.
func fromXMLDocument(p payload, with *settings) (Found, Code, bool) {
	c := &contents{}
	numbered, known := c.readXML(&p, with)
	if !known {
		return Found{}, KeyNotFound, false
	}
	return c.found(numbered)
}

func (c *contents) readXML(p *payload, with *settings) (numbered, known bool) {
	read := c.readUBL
	if string(p.root) == "cXML" {
		read = c.readCXML
	}
	d, ok := read(p, with)
	if !ok {
		return false, false
	}
	t := documentTypes[d.kind]
	d.effect = effectOf(d.kind, &t, d.function)
	d.class, d.kind, d.function = with.classOf(d.kind, &t), cmp.Or(t.changes, d.kind), "9"
	if d.class == classOnce {
		d.body = xmlBody(p.data, Mode{compact: c.alone, timeless: c.alone}, !c.alone)
		ok = d.body != ""
	}
	return ok && d.class != classState && c.add(&d), true
}

// xmlBody returns a hash of a document for its key, with or without the remarks on its SBDH, or "".
func xmlBody(data []byte, mode Mode, remarks bool) string {
	header := &sbdhCheck{}
	sum, ok := sumOf(nil, len(data), func(w *bufio.Writer) bool { return writeXML(w, data, &mode, header) })
	if !ok {
		return ""
	}
	if remarks {
		sum = extend(sum, "remarks", header.finish())
	}
	return hex.EncodeToString(sum[:contentHex/2])
}

// ublChanges are the values of DocumentStatusCode that declare a change, beside those of EDIFACT.
var ublChanges = []string{"Revised", "Cancelled"}

func (c *contents) readUBL(p *payload, with *settings) (d typedDocument, ok bool) {
	if string(p.root) == "Invoice" || string(p.root) == "CreditNote" {
		return d, false // spares the walk
	}
	u, code, _ := readUBLDocument(p, with)
	if code != "" || u.party() == "" {
		return d, false
	}
	// A change often has only the endpoint. The issuer's numbers are the same for all recipients.
	c.parties = Document + ":" + cmp.Or(u.sellers[SellerEndpoint.index()], u.party()) + "/-/"
	d.kind, d.number, d.year = u.kind, u.number, InvoiceYear.of(u.date)
	d.date = u.date
	d.version = u.qualifiers[0]
	status := u.qualifiers[ublStatus-ublVersion]
	d.function = status
	d.declared = slices.Contains(ublChanges, status) || slices.Contains(edifactChanges, status) || d.isRevised()
	if documentTypes[u.kind].changes != "" {
		d.number, d.declared = cmp.Or(u.qualifiers[ublReferenceID-ublVersion], u.number), true
	}
	return d, true
}

const (
	cxmlOrderPath   = "/cXML/Request/OrderRequest/OrderRequestHeader/@"
	cxmlNoticePath  = "/cXML/Request/ShipNoticeRequest/ShipNoticeHeader/@"
	cxmlInvoicePath = "/cXML/Request/InvoiceDetailRequest/InvoiceDetailRequestHeader/@"
)

var cxmlDocuments = newPathQuery(
	"/cXML/Header/From/Credential/@domain", "/cXML/Header/From/Credential/Identity",
	"/cXML/Header/To/Credential/@domain", "/cXML/Header/To/Credential/Identity", "/cXML/Request/@deploymentMode",
	cxmlOrderPath+"orderID", cxmlOrderPath+"type", cxmlNoticePath+"shipmentID", cxmlNoticePath+"operation",
	cxmlInvoicePath+"invoiceID", cxmlInvoicePath+"purpose", cxmlInvoicePath+"invoiceDate",
)

func (c *contents) readCXML(p *payload, _ *settings) (d typedDocument, ok bool) {
	read, code := cxmlDocuments.read(p.data, "")
	v := make([]string, len(read.values))
	for i, values := range read.values {
		v[i] = cmp.Or(values...)
	}
	from, to, mode, order, notice, bill := v[0:2], v[2:4], v[4], v[5:7], v[7:9], v[9:12]
	if c.parties = encode(Document, from, to) + "/"; mode == "test" {
		c.test = "/T"
	}
	switch {
	case order[0] != "":
		d.kind, d.number = "OrderRequest", order[0]
	case notice[0] != "":
		d.kind, d.number = "ShipNoticeRequest", notice[0]
	default:
		d.kind, d.number, d.year = "InvoiceDetailRequest", bill[0], yearOf(bill[2], false)
		d.date = bill[2]
		d.series = strings.TrimPrefix(bill[1], "standard")
	}
	operation := cmp.Or(order[1], notice[1])
	d.function, d.declared = operation, operation == "update" || operation == "delete"
	return d, code == "" && from[1] != "" && to[1] != ""
}
