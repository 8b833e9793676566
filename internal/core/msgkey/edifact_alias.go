package msgkey

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
)

// readEDIFACT adds the messages of a checked interchange, except those that report a state.
func (c *contents) readEDIFACT(with *settings) (numbered bool) {
	return eachMessage(c.data, func(s *service, unb []byte, head businessDocument, body []byte) bool {
		t := documentTypes[head.kind]
		d := typedDocument{businessDocument: head, class: with.classOf(head.kind, &t)}
		if d.class == classState {
			return true
		}
		rest := s.readHeading(body, &d.businessDocument)
		switch d.kind {
		case "INVOIC", "IFTFCC":
			if d.series = invoiceSeries(d.subtype, with); isSelfBilled([]byte(d.subtype)) {
				var buyer typedDocument // it chose the number, often from a series for each seller
				s.readReferences(rest, &documentType{issuers: buyerRoles}, &buyer)
				d.release = buyer.issuer
			}
		case "ORDERS", "ORDCHG":
			if d.subtype == orderChange {
				t = documentTypes["ORDCHG"]
			} else if d.function == proposal {
				d.series = "proposal" // the order that confirms it may have its number
			}
		default:
			d.series = d.subtype
		}
		d.effect = effectOf(d.kind, &t, d.function)
		d.declared = slices.Contains(edifactChanges, d.function)
		if !d.declared && t.changes == "" {
			t.refers = "" // an original's references are to other documents
		}
		changesByTypeOrRevision := t.changes != "" || d.isRevised()
		if changesByTypeOrRevision && !d.isCopy {
			d.declared = true
		}
		d.function = "9" // an original's, so that all versions share their alias
		if d.declared {
			d.version, d.revision = "", ""
		}
		if t.changes != "" {
			d.kind, d.subtype = t.changes, "220"
		}
		if d.class == classOnce {
			d.body = c.hashMessage(s, body, t.class == classOnce, d.declared)
		} else if s.readReferences(rest, &t, &d); d.issuer != "" && c.sender == "" {
			c.sender = s.valueAt(unb, unbSender, 0)
		}
		return c.add(&d)
	})
}

const (
	orderChange = "230" // UNTDID 1001
	proposal    = "16"  // UNTDID 1225
)

// isRevised reports whether C106 counts beyond the first version.
func (d *businessDocument) isRevised() bool {
	version := strings.TrimLeft(d.version, "0")
	isLaterVersion := version != "" && version != "1"
	return isLaterVersion || strings.TrimLeft(d.revision, "0") != ""
}

// readReferences finds, before the first line, the issuer and the document that a change refers to.
func (s *service) readReferences(data []byte, t *documentType, d *typedDocument) {
	var changed string
	done := t.issuers == nil && t.refers == ""
	for tag, segment := range s.Segments(&data) {
		if done || d.issuerRank == 1 { // RFF precedes NAD
			break
		}
		switch string(tag[:]) {
		case "NAD":
			d.offerIssuer(t.issuers, s.valueAt(segment, 1, 0), func() string { return s.valueAt(segment, 2, 0) })
		case "RFF":
			if t.refers != "" && changed == "" && s.valueAt(segment, 1, 0) == t.refers {
				changed = s.valueAt(segment, 1, 1)
			}
		case "LIN", "CPS", "GID", "UNS", "UNT", "UNH":
			done = true
		}
	}
	d.number = cmp.Or(changed, d.number)
}

// hashMessage hashes the values up to UNT, whatever their separators. With unstamp it leaves out
// the message's own date, and with declared its function, as hashSet does.
func (c *contents) hashMessage(s *service, data []byte, unstamp, declared bool) string {
	hash := sha256.New()
	var form, stamp []byte
	dated := false
	for tag, segment := range s.Segments(&data) {
		if string(tag[:]) == "UNT" || string(tag[:]) == "UNH" {
			break
		}
		form = s.segmentForm(form[:0], segment)
		switch {
		case string(tag[:]) == "BGM" && declared:
			form = bgmContent(withoutElement(form, bgmFunction))
		case string(tag[:]) == "BGM":
			form = bgmContent(form)
		case unstamp && hasPrefix(form, edifactCreatedAt):
			c.created = slices.Clone(form)
			maskSegment(c.created)
			day := componentOf(c.created, 1)
			mask(day[:dayLength(len(day), string(componentOf(c.created, 2)))], longDay, shortDay)
			form, stamp, unstamp = form[:len("DTM")], data, false
		case string(tag[:]) == "DTM":
			dated = true
		}
		_, _ = hash.Write(append(form, formTerminator)) // a hash returns no error
	}
	if end, ok := s.SegmentEnd(stamp); ok && dated { // as in hashSet
		c.replace(stamp, end, []byte("DTM"))
	}
	return hex.EncodeToString(hash.Sum(nil)[:contentHex/2])
}

// segmentForm appends a segment with the separators of a form, and without its terminator.
func (s *service) segmentForm(form, segment []byte) []byte {
	for at, value := range s.Values(segment) {
		form = append(asData.all(form, value), byte(at.End))
	}
	return form[:len(form)-1]
}
