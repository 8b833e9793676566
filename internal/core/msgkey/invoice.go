package msgkey

import (
	"bytes"
	"slices"
	"strings"
)

// Kinds of invoices in a key. An invoice and a credit note may share number,
// seller and date.
const (
	kindInvoice    = "inv"
	kindCreditNote = "cn"
	kindDebitNote  = "dn"
)

// sharedScheme is the scheme of invoices whose syntax shall not matter.
const sharedScheme = "inv"

// invoiceCodes holds the reason codes of one syntax.
type invoiceCodes struct{ missingID, missingDate, badDate, missingSeller Code }

// invoice is what identifies an invoice of EN 16931. BT-1 is unique within the
// records of the seller alone (Directive 2006/112/EC Art. 226(2)).
type invoice struct {
	seen, done bool // the document has begun, and ended

	kind    string
	number  string              // BT-1, the invoice number
	date    string              // BT-2, the issue date, as YYYY-MM-DD; "" if it is no date
	dated   bool                // there is a BT-2
	sellers [sellerKinds]string // encoded fields, by Seller.index
	local   [sellerKinds]bool   // the identifier has no scheme, so other parties may have it too

	with       *settings
	test       bool
	typed      bool   // BT-3, the type code, was read
	selfBilled bool   // the buyer chose the number
	buyer      string // encoded; only if selfBilled
	account    string // the only identifier in some UBL 2.0 profiles
	name       string // the last resort
}

func (v *invoice) finish() Code {
	if !v.seen {
		return SBDHNoBusinessDocument
	}
	return ""
}

// offer keeps the seller's first identifier of each kind. Only a global one replaces a local one.
func (v *invoice) offer(kind Seller, scheme, value []byte) {
	taxNumber := kind == SellerVAT || kind == SellerTax
	if taxNumber {
		value = vatNumber(value)
	}
	at := &v.sellers[kind.index()]
	hasScheme := kind == SellerID || kind == SellerRegistration
	local := v.with.globalFirst && hasScheme && isLocalScheme(scheme)
	replacesLocal := !local && v.local[kind.index()]
	if *at != "" && !replacesLocal {
		return
	}
	if len(value) == 0 || (v.with.v2() && isPlaceholder(kind, value)) {
		return
	}

	v.local[kind.index()] = local
	var stack [128]byte
	b := append(append(stack[:0], kind...), ':')
	if !taxNumber {
		b = append(appendPart(b, scheme), ':')
	}
	*at = string(appendPart(b, value))
}

// isLocalScheme reports whether a scheme is absent or "mutually defined".
func isLocalScheme(scheme []byte) bool {
	return len(scheme) == 0 || string(scheme) == "ZZ" || string(scheme) == "ZZZ"
}

func (k Seller) index() int {
	switch k {
	case SellerVAT:
		return 0
	case SellerRegistration:
		return 1
	case SellerID:
		return 2
	case SellerTax:
		return 4
	case SellerEndpoint:
	}
	return 3
}

// vatNumber is a VAT identifier in upper case without blanks, dots and hyphens:
// people write "DE 123456789".
func vatNumber(value []byte) []byte {
	return bytes.Map(func(r rune) rune {
		switch {
		case r == ' ', r == '.', r == '-':
			return -1
		case r >= 'a' && r <= 'z':
			return r - 'a' + 'A'
		}
		return r
	}, value)
}

// identifier returns the index of the first configured identifier that is present, global
// ones before local ones, or -1.
func (v *invoice) identifier() int {
	for _, local := range [...]bool{false, true} {
		for _, k := range v.with.Sellers {
			if i := k.index(); v.sellers[i] != "" && v.local[i] == local {
				return i
			}
		}
	}
	return -1
}

// party returns the field that identifies the party. The name completes a local identifier.
func (v *invoice) party() string {
	switch i := v.identifier(); {
	case i >= 0 && v.local[i] && !isPlaceholder(SellerID, []byte(v.name)):
		return string(appendPart([]byte(v.sellers[i]+":"), v.name))
	case i >= 0:
		return v.sellers[i]
	case !slices.Contains(v.with.Sellers, SellerID): // the settings allow no substitute
	case !isPlaceholder(SellerID, []byte(v.account)):
		return encode(string(SellerID), Field{"account", v.account})
	case !isPlaceholder(SellerID, []byte(v.name)):
		return encode(string(SellerID), Field{"name", v.name})
	}
	return ""
}

// key joins the kind, seller, number, date and, for self-billing, the buyer.
func (v *invoice) key(scheme string, codes invoiceCodes, with *settings) (Found, Code) {
	seller, needsDate := v.party(), with.InvoiceDate != InvoiceNoDate
	switch {
	case with.number(v.number) == "":
		return Found{}, codes.missingID
	case !v.dated && needsDate:
		return Found{}, codes.missingDate
	case v.date == "" && needsDate:
		return Found{}, codes.badDate
	case seller == "":
		return Found{}, codes.missingSeller
	}
	if with.SharedInvoices {
		scheme = sharedScheme
	}
	var stack [256]byte
	b := append(append(append(stack[:0], scheme...), ':'), v.kind...)
	b = append(append(append(b, '/'), seller...), '/')
	b = append(append(appendPart(b, v.number), '/'), with.InvoiceDate.of(v.date)...)
	if v.selfBilled {
		b = append(append(b, "/by:"...), v.buyer...)
		b = endField(b, 0)
	}
	suffix := ""
	if v.test {
		suffix = "/T"
	}
	f := newFound(string(append(b, suffix...)))
	f.suffix = len(suffix)
	f.issued = v.date
	return f, ""
}

// isoDate takes YYYY-MM-DD with or without a time zone (XML Schema's date) and
// returns it without.
func isoDate(v string) (string, bool) {
	if len(v) < len("2006-01-02") || !datePattern(v[:10], "dddd-dd-dd") || !monthAndDay(v[5:7], v[8:10]) {
		return "", false
	}
	date, zone := v[:10], v[10:]
	if zone == "" || zone == "Z" {
		return date, true
	}
	offset := strings.TrimPrefix(strings.TrimPrefix(zone, "+"), "-")
	if hasSign := offset != zone; !hasSign || !datePattern(offset, "dd:dd") {
		return "", false
	}
	return date, true
}

// basicDate takes YYYYMMDD (UNTDED 2379, format 102).
func basicDate(v string) (string, bool) {
	if !datePattern(v, "dddddddd") || !monthAndDay(v[4:6], v[6:]) {
		return "", false
	}
	return v[:4] + "-" + v[4:6] + "-" + v[6:], true
}

func monthAndDay(month, day string) bool {
	return month >= "01" && month <= "12" && day >= "01" && day <= "31"
}

// datePattern compares with a pattern where d is any digit.
func datePattern(v, pattern string) bool {
	if len(v) != len(pattern) {
		return false
	}
	for i := range len(v) {
		matches := v[i] == pattern[i]
		if pattern[i] == 'd' {
			matches = isDigit(v[i])
		}
		if !matches {
			return false
		}
	}
	return true
}

// setType applies the first type code (BT-3, UNTDID 1001).
func (v *invoice) setType(code []byte) {
	if v.typed {
		return
	}
	v.typed = true
	switch string(code) {
	case "81", "83", "261", "262", "296", "308", "381", "396", "420", "458", "532":
		v.kind = kindCreditNote
	case "502", "503":
		if v.with.v2() {
			v.kind = kindCreditNote
		}
	}
	if v.kind == kindInvoice && v.with.v3() {
		v.kind = seriesOf(code)
	}
	if isSelfBilled(code) {
		v.selfBilled = v.with.v2()
	}
}

func isSelfBilled(code []byte) bool {
	switch string(code) {
	case "261", "389", "471", "473", "500", "501", "502", "527":
		return true
	}
	return false
}

// seriesOf returns the kind of a type that is no credit note. Debit notes, pro forma and
// prepayment invoices, and documents that are no invoice are numbered on their own.
func seriesOf(code []byte) string {
	switch string(code) {
	case "80", "84", "383", "527":
		return kindDebitNote
	case "500": // self-billed
		return "386"
	case "71", "102", "130", "202", "203", "204", "211", "218", "219", "325", "382", "386", "456", "457", "553", "751", "817", "870", "935":
		return string(code)
	}
	return kindInvoice
}

// withElement returns a copy of steps in which another element leads to a place.
func withElement(steps []step, to place, local string) []step {
	steps = slices.Clone(steps)
	steps[slices.IndexFunc(steps, func(s step) bool { return s.to == to })].local = local
	return steps
}
