package msgkey

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
)

// readX12 adds the transaction sets of a checked interchange, except those that report a state.
func (c *contents) readX12(with *settings) (numbered bool) {
	var table *translation // made for the first set that needs it
	return eachSet(c.data, with, func(h *isa, in group, st, body []byte) ([]byte, bool) {
		kind := h.field(head(st, maxDocumentHeader), 1)
		t := h.typeOfSet(kind, body, with)
		d := typedDocument{class: with.classOf(kind, &t), effect: docalias.Other}
		if d.class == classState {
			return body, true
		}
		d.kind, d.function, d.group = cmp.Or(t.changes, kind), "00", in
		h.readIdentity(body, &t, &d)
		if d.issuer != "" {
			c.sender = string(h.sender)
		}
		if kind == "835" && d.unpaid && !strings.ContainsAny(d.number, "123456789") {
			d.class = classOnce // without a cheque or transfer, payers write a constant
		}
		isOriginalOrder := kind == "850" && d.class == classVersions && d.effect == docalias.Original
		if c.v5 && isOriginalOrder && d.release == "" {
			d.effect = cmp.Or(orderKinds[d.subtype], d.effect)
		}
		if d.class == classOnce {
			if c.v5 && kind == "837" {
				c.claims = sha256.New()
			}
			if table == nil {
				table = separatorsOf(c.data)
			}
			d.body = c.hashSet(h, table, body, &t.x12, d.declared)
		}
		return body, c.add(&d)
	})
}

// Roster is the X12 set that enrols the members of a health plan.
const Roster = "834"

// typeOfSet returns the type of a transaction set. From version 10 a full roster reports a state: its
// members can go from A to B and back.
func (h *isa) typeOfSet(kind string, body []byte, with *settings) documentType {
	const action = 8 // of BGN: 2 lists changes, 4 all members to verify, and RX all members to replace

	t := documentTypes[kind]
	if kind != Roster || !with.v10() {
		return t
	}
	segment, _ := h.cut(bytes.TrimLeft(body, outerBlanks))
	if code := h.field(head(segment, maxDocumentHeader), action); h.is(segment, "BGN") && (code == "4" || code == "RX") {
		t.class = classState
	}
	return t
}

// readIdentity reads a set's beginning segment and its issuer, at most up to its first line item.
func (h *isa) readIdentity(data []byte, t *documentType, d *typedDocument) {
	const partyID = 4 // of N1
	for begun := false; len(data) > 0; {
		hasBestIssuer := d.issuer != "" && d.issuerRank <= 1
		needsIssuer := t.issuers != nil && !hasBestIssuer
		if begun && !needsIssuer {
			return
		}

		var segment []byte
		segment, data = h.cut(bytes.TrimLeft(data, outerBlanks))
		switch id, _, _ := bytes.Cut(head(segment, len("BIG*")), []byte{h.element}); string(id) {
		case t.x12.segment:
			if !begun && len(segment) <= maxDocumentHeader {
				h.readBeginning(segment, t, d)
			}
			begun = true
		case "BPR":
			amount := h.field(head(segment, maxDocumentHeader), 2)
			d.unpaid = amount != "" && strings.Trim(amount, "0.") == ""
		case "REF":
			ref := head(segment, maxDocumentHeader)
			lacksTRN := !begun && t.x12.segment == layoutTRN.segment
			if lacksTRN && slices.Contains([]string{"CK", "TN"}, h.field(ref, 1)) { // a cheque or transaction number
				d.number = cmp.Or(d.number, h.field(ref, 2))
			}
		case "N1":
			n1 := head(segment, maxDocumentHeader)
			d.offerIssuer(t.issuers, h.field(n1, 1), func() string { return h.field(n1, partyID) })
		case "IT1", "PO1", "POC", "LIN", "LX", "ENT", "RMR", "CDD", "G17", "G68", "W01", "SE", "ST":
			return
		}
	}
}

// readBeginning reads the segment that has a set's number, such as BIG of an invoice.
func (h *isa) readBeginning(segment []byte, t *documentType, d *typedDocument) {
	value := func(position int) string {
		if position == 0 {
			return ""
		}
		return h.field(segment, position)
	}
	at := &t.x12
	date, function := value(at.date), value(at.function)
	d.number, d.release, d.subtype = value(at.number), value(at.release), value(at.subtype)
	d.version = d.release
	d.date = dayOf(date, len(date) == len("YYMMDD"))
	d.year = yearOf(d.date, false)
	d.effect = effectOf(d.kind, t, function)
	isChangeByType := t.changes != "" && !slices.Contains(x12Copies, function)
	d.declared = isChangeByType || slices.Contains(x12Changes, function)
	if issuer := value(at.issuer); issuer != "" && !isPlaceholder(SellerID, []byte(issuer)) {
		d.issuer = issuer
	}
	if t.class == classMoney {
		switch d.subtype {
		case "CR", "CN", "C": // the last is of G8201
			d.series = "CR"
		case x12DebitInvoice, "CO":
			d.subtype = ""
		}
	}
}

// hashSet hashes the segments up to SE, whatever their separators. A declared change that
// repeats a body gets that body's hash, and so becomes its version.
func (c *contents) hashSet(h *isa, table *translation, data []byte, at *x12Layout, declared bool) string {
	hash := sha256.New()
	var form []byte

	// The beginning segment is stamp[:length]. neutral is the same without its creation time.
	var stamp, neutral []byte
	length := 0

	dated := at.segment != "BRA" // it has another date; a receiving advice has one only with a DTM
	for stamped := at.function > 0; len(data) > 0; {
		data = bytes.TrimLeft(data, outerBlanks)
		segment, rest := h.cut(data)
		if h.is(segment, "SE") || h.is(segment, "ST") {
			break
		}
		begins := stamped && h.is(segment, at.segment)
		if begins {
			c.created = h.maskedCreation(segment, at)
			stamp, length, neutral = data, len(segment), h.unstamp(segment, at, false)
			segment, stamped = h.unstamp(segment, at, declared), false
		}
		form = append(appendX12Segment(form[:0], segment, h.binaryEnd(data), h, table), formTerminator)
		_, _ = hash.Write(form) // a hash returns no error
		if c.claims != nil {
			if begins {
				form = withoutElement(form, at.number)
			}
			_, _ = c.claims.Write(form)
		}
		data, dated = rest, dated || h.is(segment, "DTM")
	}
	if stamp != nil && dated { // equal receipts without a date of their own may be those of two days
		c.replace(stamp, length, neutral)
	}
	return hex.EncodeToString(hash.Sum(nil)[:contentHex/2])
}

// maskedCreation returns the date, time and zone that unstamp empties.
func (h *isa) maskedCreation(segment []byte, at *x12Layout) (created []byte) {
	for _, position := range at.created {
		start, end := elementBounds(segment, h.element, position)
		created = append(append(created, trimmed(segment[start:end])...), formElement)
	}
	mask(elementOf(created, 0), longDay, shortDay)
	maskClock(elementOf(created, 1))
	return created
}

// unstamp empties the creation time, and a purpose code that means the original or a copy. Without
// anyPurpose other codes stay, or a cancellation would be a duplicate of what it cancels.
func (h *isa) unstamp(segment []byte, at *x12Layout, anyPurpose bool) []byte {
	separator := []byte{h.element}
	elements := bytes.SplitN(segment, separator, maxDocumentHeader)
	for i, value := range elements {
		if slices.Contains(at.created, i) {
			elements[i] = nil
		} else if i == at.function {
			isOriginalOrCopy := string(value) == "00" || slices.Contains(x12Copies, string(value))
			if anyPurpose || isOriginalOrCopy {
				elements[i] = nil
			}
		}
	}
	for len(elements[len(elements)-1]) == 0 {
		elements = elements[:len(elements)-1]
	}
	return bytes.Join(elements, separator)
}

// separatorsOf returns the translation of a checked interchange.
func separatorsOf(data []byte) *translation {
	table := asData
	if _, _, ok := readSeparators(unwrap(data), &table); !ok {
		table = asData
	}
	return &table
}
