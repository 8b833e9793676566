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
	number  string              // BT-1
	date    string              // BT-2 as YYYY-MM-DD, "" if it is no date
	dated   bool                // there is a BT-2
	sellers [sellerKinds]string // encoded fields, by Seller.index

	v2         bool
	typed      bool   // BT-3 was read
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

// offer keeps the first identifier of a kind.
func (v *invoice) offer(kind Seller, scheme, value []byte) {
	taxNumber := kind == SellerVAT || kind == SellerTax
	if taxNumber {
		value = vatNumber(value)
	}
	at := &v.sellers[kind.index()]
	if *at != "" || len(value) == 0 || v.v2 && isPlaceholder(kind, value) {
		return
	}
	var stack [128]byte
	b := append(append(stack[:0], kind...), ':')
	if !taxNumber {
		b = append(appendPart(b, scheme), ':')
	}
	*at = string(appendPart(b, value))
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

// party returns the first of the configured identifiers that is present.
func (v *invoice) party(with *settings) string {
	for _, k := range with.Sellers {
		if id := v.sellers[k.index()]; id != "" {
			return id
		}
	}
	switch {
	case !slices.Contains(with.Sellers, SellerID):
	case !isPlaceholder(SellerID, []byte(v.account)):
		return encode(string(SellerID), Field{"account", v.account})
	case !isPlaceholder(SellerID, []byte(v.name)):
		return encode(string(SellerID), Field{"name", v.name})
	}
	return ""
}

// key joins kind, seller, BT-1, BT-2 and, for self-billing, the buyer.
func (v *invoice) key(scheme string, codes invoiceCodes, with *settings) (Found, Code) {
	seller := v.party(with)
	switch {
	case v.number == "":
		return Found{}, codes.missingID
	case !v.dated:
		return Found{}, codes.missingDate
	case v.date == "":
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
	b = append(append(appendPart(b, v.number), '/'), v.date...)
	if v.selfBilled {
		b = append(append(b, "/by:"...), v.buyer...)
		b = endField(b, 0)
	}
	return newFound(string(b)), ""
}

// isoDate takes YYYY-MM-DD with or without a time zone (XML Schema's date) and
// returns it without.
func isoDate(v string) (string, bool) {
	if len(v) < len("2006-01-02") || !datePattern(v[:10], "dddd-dd-dd") || !monthAndDay(v[5:7], v[8:10]) {
		return "", false
	}
	zone := strings.TrimPrefix(strings.TrimPrefix(v[10:], "+"), "-")
	if v[10:] != "" && v[10:] != "Z" && (zone == v[10:] || !datePattern(zone, "dd:dd")) {
		return "", false
	}
	return v[:10], true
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
		if pattern[i] == 'd' && !isDigit(v[i]) || pattern[i] != 'd' && v[i] != pattern[i] {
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
		if v.v2 {
			v.kind = kindCreditNote
		}
	}
	switch string(code) {
	case "261", "389", "471", "473", "500", "501", "502", "527":
		v.selfBilled = v.v2
	}
}

// withElement returns a copy of steps in which another element leads to a place.
func withElement(steps []step, to place, local string) []step {
	steps = slices.Clone(steps)
	steps[slices.IndexFunc(steps, func(s step) bool { return s.to == to })].local = local
	return steps
}
