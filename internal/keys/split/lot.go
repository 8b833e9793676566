package split

import (
	"bytes"
	"slices"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/xmlspan"
)

const lotBody = "FatturaElettronicaBody"

// MayBeLot reports whether a file with this root may be a FatturaPA with several invoices.
func MayBeLot(text []byte, root xmlspan.Element) bool {
	isFatturaPA := root.Is("FatturaElettronica") || root.Is("FatturaElettronicaSemplificata")
	return isFatturaPA && bytes.Count(text, []byte(lotBody)) > 2 // one body has two tags
}

// ReadWithLots is like ReadAny, and also cuts a FatturaPA lot.
func ReadWithLots(value []byte, lenient bool) *Batch {
	b := ReadAny(value, lenient)
	if root, isXML := xmlspan.Root(b.text); isXML && len(b.parts) == 0 && MayBeLot(b.text, root) {
		b.scanLot(root)
	}
	return b
}

// scanLot gives each body the lot's header. The lot's XML signature fits no part, and is left out.
func (b *Batch) scanLot(root xmlspan.Element) {
	const subject = "FatturaPA body"
	children, end, complete := xmlspan.Children(b.text, root, MaxParts+2) // with header and signature
	bodies := slices.DeleteFunc(slices.Clone(children), func(e xmlspan.Element) bool { return !e.Is(lotBody) })
	if len(bodies) < 2 {
		return
	}

	first, last := bodies[0], children[len(children)-1]
	around := &envelope{header: b.text[:first.Start], trailer: b.text[last.End:]}
	for _, body := range bodies {
		b.addDocument(around, body.Start, body.End)
	}

	isInNoPart := func(e xmlspan.Element) bool { return e.Start > first.Start && !e.Is(lotBody) && !e.Is("Signature") }
	switch {
	case !complete || !xmlspan.EndsAt(b.text, end):
		b.refuseWhole(string(msgkey.XMLNotWellFormed), faultAt(subject, last.Start, "is followed by cut-off or malformed XML"))
	case slices.ContainsFunc(children, isInNoPart):
		b.refuseWhole(CodeMalformed, faultAt(subject, first.Start, "is followed by an element that is no invoice"))
	}
}
