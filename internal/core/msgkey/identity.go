package msgkey

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
)

// Identity is what preset: hub reads in a payload. It is zero for a batch and for an unknown format.
// Its keys are full ones; see Version.Shorten.
type Identity struct {
	// Of a numbered document.
	Key      string
	Kind     string // what it does to the document, such as "change"
	Declared bool   // as Found.Declared
	Money    bool
	Date     string // on which it was issued, starting with CCYYMMDD or CCYY-MM-DD; not checked
	Number   string // its own, encoded, if it is an EDIFACT change and Key has another
	Type     string // the name of its declared type, whose hash leaves out all of an SBDH
	Form     []byte // what the mode body hashes in place of the value, if the type is neither XML nor JSON

	// Report is a hash of a message that reports a state. With its envelope, that identifies it.
	Report string
	// Acknowledges marks a report on another interchange. Each channel numbers those by itself.
	Acknowledges bool
	// Body is a key for the content of a message without a number, or of claims without theirs, if repeating it would do harm.
	Body string

	timeless  bool   // its time of day of creation says nothing
	unstamped []byte // as Found.Unstamped
	created   []byte // the masked times that unstamped lacks
	message   string // with Body: the key of its envelope, down to the message
}

// DocumentFormats lists the extractors whose keys Identify takes.
func DocumentFormats() []string { return []string{EDIFACT, X12, UBL, CII, CXML, FatturaPA, KSeF} }

// HasDocumentRoot reports whether a value that one of DocumentFormats has refused is meant as an XML
// document. They also refuse text such as HTML, whose root they cannot tell.
func (m *Message) HasDocumentRoot() bool { return bodyPayload(m.Value).root != nil }

// Identify reads the payload in which one of DocumentFormats has found a key, with the chain's options.
func (c Chain) Identify(m *Message, own *Found) Identity {
	switch p := c.with.prepare(m.Value); {
	case own.Extractor == EDIFACT || own.Extractor == X12:
		return identifyInterchange(p.data, own, c.with)
	case own.NamesInvoice() && !strings.Contains(own.full, "/sha256:"):
		return identifyInvoice(p.data, own)
	default:
		return identifyXML(&p, own, c.with)
	}
}

func identifyInterchange(data []byte, own *Found, with *settings) Identity {
	fields := own.full[len(own.Extractor):]
	recipient := strings.IndexByte(fields, '/') + 1
	parties := fields[:recipient+strings.IndexByte(fields[recipient:], '/')+1]
	c := &contents{parties: Document + parties, test: own.full[len(own.full)-own.suffix:], data: data, alone: true, v5: with.v5()}
	read, readLone, envelope := c.readEDIFACT, c.loneMessage, edifact
	if own.Extractor == X12 {
		read, readLone, envelope = c.readX12, c.loneSet, x12
	}
	if read(with) && len(slices.Compact(c.all)) == 1 {
		id := c.identity()
		if d := &c.last; c.claims != nil && !d.declared {
			id.Body = docalias.BodyPrefix + parties[len(":"):] + encodeField(d.kind, d.from, d.to) + "/" + hex.EncodeToString(c.claims.Sum(nil)[:contentHex/2]) + c.test
		}
		if id.Declared && own.Extractor == EDIFACT {
			eachMessage(data, func(s *service, _ []byte, head businessDocument, body []byte) bool {
				s.readHeading(body, &head)
				if number := encodeField(head.number); head.number != c.last.number && len(number) <= MaxKey {
					id.Number = number
				}
				return false
			})
		}
		return id
	}
	lone, ok := readLone(with)
	if !ok {
		return Identity{}
	}
	var id Identity
	class := with.classOf(lone.kind, &lone.of)
	if class == classState {
		id.Report = lone.body
		id.Acknowledges = slices.Contains(acknowledgements, lone.kind)
	}
	isTimedCallOff := lone.timed && slices.Contains(callOffs, lone.kind)
	if class == classMoney || slices.Contains(postings, lone.kind) || isTimedCallOff {
		message, _ := envelope(data, &settings{Version: with.Version, Lenient: with.Lenient, EDIFACTMessages: true, X12Level: X12Transactions})
		id.Body, id.message = docalias.BodyPrefix+parties[len(":"):]+encodeField(lone.kind)+"/"+lone.body+c.test, message.full
	}
	return id
}

// identity describes the only numbered document.
func (c *contents) identity() Identity {
	d := &c.last
	// Payments with a filler such as NONREF or 999999 may differ only in their time.
	filler := d.class == classMoney && !strings.ContainsAny(d.number, "12345678")
	return Identity{
		Key: c.parties + c.all[0] + c.test, Kind: d.effect, Declared: !c.undeclared, Money: d.class == classMoney, Date: d.date,
		timeless: d.class != classOnce && !filler, unstamped: Found{contents: c}.Unstamped(), created: c.created,
	}
}

// loneBody describes the message of an interchange that has only one.
type loneBody struct {
	kind, body string
	of         documentType
	timed      bool // it says at what time of day it was made
}

func (c *contents) loneMessage(*settings) (lone loneBody, ok bool) {
	ok = eachMessage(c.data, func(s *service, _ []byte, d businessDocument, body []byte) bool {
		if lone.body != "" {
			return false
		}
		lone = loneBody{kind: d.kind, of: documentTypes[d.kind], body: c.hashMessage(s, body, false, false)}
		for tag, segment := range s.Segments(&body) {
			if endsHeading(tag) {
				break
			}
			if string(tag[:]) == "DTM" && s.valueAt(segment, 1, 0) == "137" {
				stamp := s.valueAt(segment, 1, 1)
				lone.timed = isTimeOfDay(stamp[dayLength(len(stamp), s.valueAt(segment, 1, 2)):])
			}
		}
		return true
	})
	return lone, ok && lone.body != ""
}

func (c *contents) loneSet(with *settings) (lone loneBody, ok bool) {
	ok = eachSet(c.data, with, func(h *isa, _ group, st, body []byte) ([]byte, bool) {
		if lone.body != "" {
			return nil, false
		}
		lone = loneBody{kind: h.field(head(st, maxDocumentHeader), 1), body: c.hashSet(h, separatorsOf(c.data), body, &x12Layout{}, false)}
		lone.of = h.typeOfSet(lone.kind, body, with)
		for segment, rest := st, body; len(rest) > 0 && !h.is(segment, "LIN") && slices.Contains(callOffs, lone.kind); {
			segment, rest = h.cut(bytes.TrimLeft(rest, outerBlanks))
			if dtm := head(segment, maxDocumentHeader); h.is(dtm, "DTM") && slices.Contains(x12Created, h.field(dtm, 1)) {
				lone.timed = isTimeOfDay(h.field(dtm, 3))
			}
		}
		return body, true
	})
	return lone, ok && lone.body != ""
}

// isTimeOfDay is false for midnight, which translators write when they have only a date.
func isTimeOfDay(time string) bool {
	return strings.Trim(time[:min(len(time), len("HHMM"))], "0") != ""
}

func identifyInvoice(data []byte, own *Found) Identity {
	id := Identity{Key: own.full, Kind: docalias.Other, Money: true, Date: own.issued, timeless: true}
	_, fields, _ := strings.Cut(own.full, ":")
	isUBLInvoice := own.Extractor == UBL && !isUpper(fields[0]) // the key of any other starts with its root's name
	if own.Extractor == CII || isUBLInvoice {
		id.Key, id.Kind = sharedScheme+":"+fields, docalias.InvoiceKind(own.Extractor, amountDue(data))
	}
	return id
}

// amountDue returns a digest of BT-115, which is PayableAmount in UBL and DuePayableAmount in CII.
// It only chooses between two reasons for a review, so a search of the text will do.
func amountDue(data []byte) string {
	_, amount, _ := bytes.Cut(data, []byte("PayableAmount"))
	_, amount, _ = bytes.Cut(amount, []byte(">"))
	amount, _, _ = bytes.Cut(amount, []byte("<"))
	whole, fraction, _ := bytes.Cut(trimBlanks(amount), []byte("."))
	sum := sha256.Sum256(slices.Concat(bytes.TrimLeft(whole, "+0"), []byte("."), bytes.TrimRight(fraction, "0")))
	return hex.EncodeToString(sum[:4])
}

func identifyXML(p *payload, own *Found, with *settings) Identity {
	c := &contents{alone: true}
	if numbered, _ := c.readXML(p, with); numbered {
		return c.identity()
	}
	if own.Extractor != UBL || strings.Contains(own.full, "/sha256:") {
		return Identity{}
	}
	return Identity{Report: xmlBody(p.data, Mode{compact: true}, false)}
}
