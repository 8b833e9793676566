package msgkey

import (
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
)

// documentClass says what a known number means for a type of document.
type documentClass string

const (
	classMoney    documentClass = "money"    // any change needs a review
	classVersions documentClass = "versions" // a declared change passes
	classOnce     documentClass = "once"     // another body is another document
	classState    documentClass = "state"    // the number identifies nothing
)

// documentType is a row of the table in docs/engineer/which-documents-are-recognised.md.
type documentType struct {
	class   documentClass
	changes string   // the type whose documents it changes, if it exists only for that
	refers  string   // the RFF with which a change that has a number of its own names its document
	issuers []string // the roles in NAD or N1 of the party that chose the number, best first
	x12     x12Layout
}

// x12Layout gives the segment that has a set's number, and positions in it. Zero is none.
type x12Layout struct {
	segment                                          string
	number, release, subtype, date, function, issuer int
	created                                          []int // date and time at which the set was written
}

var (
	sellerRoles  = []string{"SU", "SE", "VN", "II"}
	buyerRoles   = []string{"BY"}
	payerRoles   = []string{"PR", "OY", "BY"}
	shipperRoles = []string{"CZ", "SH"}

	layoutBIG = x12Layout{segment: "BIG", date: 1, number: 2, subtype: 7}
	layoutB3  = x12Layout{segment: "B3", number: 2, date: 6, issuer: 11}
	layoutTRN = x12Layout{segment: "TRN", number: 2, issuer: 3} // or else REF*CK or REF*TN
	layoutBGN = x12Layout{segment: "BGN", function: 1, number: 2, created: []int{3, 4, 5}}
	layoutW06 = x12Layout{segment: "W06", number: 2}
)

// documentTypes is part of key version 4. Any other type reports a state. XML invoices are
// missing because their primary key is already their number.
var documentTypes = map[string]documentType{
	"810": {class: classMoney, issuers: sellerRoles, x12: layoutBIG},
	"811": {class: classMoney, issuers: sellerRoles, x12: layoutBIG},
	"880": {class: classMoney, issuers: sellerRoles, x12: x12Layout{segment: "G01", date: 1, number: 2, subtype: 8}},
	"894": {class: classMoney, x12: x12Layout{segment: "G82", subtype: 1, number: 2, issuer: 5, date: 7}},
	"812": {class: classMoney, issuers: sellerRoles, x12: x12Layout{segment: "BCD", date: 1, number: 2}},
	"110": {class: classMoney, x12: layoutB3},
	"210": {class: classMoney, x12: layoutB3},
	"310": {class: classMoney, x12: layoutB3},
	"859": {class: classMoney, x12: layoutB3},
	"410": {class: classMoney, x12: x12Layout{segment: "B3B", number: 1, date: 3, issuer: 6}},
	"820": {class: classMoney, issuers: payerRoles, x12: layoutTRN},
	"835": {class: classMoney, issuers: payerRoles, x12: layoutTRN},

	"INVOIC": {class: classMoney, issuers: sellerRoles},
	"IFTFCC": {class: classMoney, issuers: []string{"II", "CA", "FW"}},
	"REMADV": {class: classMoney, issuers: payerRoles},
	"PAYORD": {class: classMoney, issuers: payerRoles},
	"PAYEXT": {class: classMoney, issuers: payerRoles},
	"PAYMUL": {class: classMoney},
	"DIRDEB": {class: classMoney},
	"CREADV": {class: classMoney},
	"CREMUL": {class: classMoney},
	"DEBADV": {class: classMoney},
	"DEBMUL": {class: classMoney},

	"RemittanceAdvice":     {class: classMoney},
	"InvoiceDetailRequest": {class: classMoney},

	"850": {class: classVersions, issuers: buyerRoles, x12: x12Layout{segment: "BEG", function: 1, subtype: 2, number: 3, release: 4, date: 5}},
	"860": {class: classVersions, changes: "850", issuers: buyerRoles, x12: x12Layout{segment: "BCH", function: 1, subtype: 2, number: 3, release: 4, date: 6}},
	"875": {class: classVersions, issuers: buyerRoles, x12: x12Layout{segment: "G50", function: 1, number: 3}},
	"876": {class: classVersions, changes: "875", issuers: buyerRoles, x12: x12Layout{segment: "G92", number: 3}},
	"856": {class: classVersions, issuers: sellerRoles, x12: x12Layout{segment: "BSN", function: 1, number: 2, date: 3}},
	"940": {class: classVersions, issuers: []string{"DE"}, x12: x12Layout{segment: "W05", function: 1, number: 2, release: 4}},
	"300": {class: classVersions, issuers: shipperRoles, x12: x12Layout{segment: "B1", number: 2, function: 4}},

	"ORDERS": {class: classVersions, issuers: buyerRoles},
	"ORDCHG": {class: classVersions, changes: "ORDERS", refers: "ON", issuers: buyerRoles},
	"DESADV": {class: classVersions, refers: "AAK", issuers: sellerRoles},
	"INSDES": {class: classVersions, refers: "IDR"},
	"IFTMIN": {class: classVersions, refers: "TIN", issuers: shipperRoles},
	"IFTMBF": {class: classVersions, issuers: shipperRoles},

	"Order":             {class: classVersions},
	"OrderChange":       {class: classVersions, changes: "Order"},
	"OrderCancellation": {class: classVersions, changes: "Order"},
	"DespatchAdvice":    {class: classVersions},
	"OrderRequest":      {class: classVersions},
	"ShipNoticeRequest": {class: classVersions},

	"837": {class: classOnce, x12: x12Layout{segment: "BHT", function: 2, number: 3, created: []int{4, 5}}},
	"834": {class: classOnce, x12: layoutBGN},
	"275": {class: classOnce, x12: layoutBGN},
	"180": {class: classOnce, x12: layoutBGN},
	"861": {class: classOnce, x12: x12Layout{segment: "BRA", number: 1, function: 3, created: []int{2, 5}}},
	"867": {class: classOnce, x12: x12Layout{segment: "BPT", function: 1, number: 2}},
	"943": {class: classOnce, x12: layoutW06},
	"944": {class: classOnce, x12: x12Layout{segment: "W17", number: 3}},
	"945": {class: classOnce, x12: layoutW06},

	"RECADV":        {class: classOnce},
	"RETANN":        {class: classOnce},
	"ReceiptAdvice": {class: classOnce},

	// These are listed so that a rule can move them.
	"204": {class: classState, x12: x12Layout{segment: "B2", number: 4}}, // a declined load is tendered again unchanged
	"830": {class: classState, x12: x12Layout{segment: "BFR", function: 1, number: 2, release: 3}},
	"855": {class: classState, x12: x12Layout{segment: "BAK", function: 1, number: 3, release: 5}},
	"862": {class: classState, x12: x12Layout{segment: "BSS", function: 1, number: 2}},
}

// Function codes that declare a change, replacement or cancellation, and those that mark a copy.
var (
	edifactChanges = strings.Fields("1 2 3 4 5 17 18 19 20 21 33 36") // 1225
	edifactCopies  = strings.Fields("7 31 35")
	x12Changes     = strings.Fields("01 02 03 04 05 17 CO D F G L R U V") // 353; the letters are of 473 and 558
	x12Copies      = strings.Fields("07 15 18 22")
)

// What preset: hub needs beyond the classes.
var (
	shipNotices = strings.Fields("856 DESADV DespatchAdvice ShipNoticeRequest")
	postings    = strings.Fields("823 947")                                                                 // each is booked: a lockbox deposit, a stock adjustment
	callOffs    = strings.Fields("DELFOR DELJIT 830 862 866")                                               // each may start a delivery
	x12Created  = strings.Fields("097 102 168")                                                             // 374: created, issued, released
	orderKinds  = map[string]string{"BK": docalias.Blanket, "BE": docalias.Blanket, "RL": docalias.Release} // by BEG02

	acknowledgements = strings.Fields("997 999 CONTRL")

	// The codes of all formats: 1225, 353, 473, 558, UBL's status and cXML's operation.
	originalCodes = []string{"", "9", "00", "07", "N", "NoStatus", "new"}
	partialCodes  = strings.Fields("2 3 4 19 20 21 33 36 02 04 Revised")
	cancelCodes   = strings.Fields("1 17 01 03 Cancelled delete")
)

// effectOf returns the docalias kind of a document with a function code. An unknown code may cancel.
func effectOf(kind string, t *documentType, function string) string {
	switch original := slices.Contains(originalCodes, function); {
	case slices.Contains(cancelCodes, function) || kind == "OrderCancellation":
		return docalias.Cancellation
	case t.changes != "" && (original || slices.Contains(partialCodes, function)):
		return docalias.Change
	case !original:
		return docalias.Other
	case slices.Contains(shipNotices, kind):
		return docalias.Shipment
	}
	return docalias.Original
}

// WithClasses returns the chain with some document types in another class. Each move reads
// TYPE=CLASS, as 820=once, and must have passed CheckClass.
func (c Chain) WithClasses(moves []string) Chain {
	if c.with != nil && len(moves) > 0 {
		with := *c.with
		with.moves, c.with = moves, &with
	}
	return c
}

// CheckClass returns why WithClasses cannot apply a move, or "".
func CheckClass(move string) string {
	kind, class, _ := strings.Cut(move, "=")
	_, listed := documentTypes[kind]
	switch {
	case !slices.Contains([]documentClass{classMoney, classVersions, classOnce, classState}, documentClass(class)):
		return "write TYPE=CLASS, as 820=once; the classes are money, versions, once and state"
	case listed:
	case kind == "" || !isUpper(kind[0]):
		return "write an X12 set that docs/engineer/which-documents-are-recognised.md lists, an EDIFACT message such as DELFOR, or a UBL root such as OrderResponse"
	case strings.HasSuffix(kind, "Invoice") || strings.HasSuffix(kind, "Note"):
		return "the key of an XML invoice is its number; see invoice_date"
	}
	return ""
}

// classOf applies the moves to a type's class. A type of changes moves with its originals.
func (s *settings) classOf(kind string, t *documentType) documentClass {
	for _, name := range [...]string{kind, t.changes} {
		for _, move := range s.moves {
			if moved, class, _ := strings.Cut(move, "="); moved == name {
				return documentClass(class)
			}
		}
	}
	if t.class == "" {
		return classState
	}
	return t.class
}
