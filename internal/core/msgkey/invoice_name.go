package msgkey

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"slices"
	"strings"
)

// An invoice has one name in every format: the key that it has as UBL, if that names its seller's VAT ID.
// From key version 10, the other formats get that name as an alias.

// Invoice holds the parts of that name, as a format has written them.
type Invoice struct {
	Type    string // UNTDID 1001; "" is a commercial invoice
	VAT     string // the seller's ID, with or without its country
	Country string // the seller's, as in ISO 3166; "" if it is unknown
	Number  string
	Date    string // CCYY-MM-DD or CCYYMMDD
}

// namesInvoices is false if sellers puts another identifier first, as for branches that share a VAT ID.
func (s *settings) namesInvoices() bool { return s.Version >= Version10 && s.Sellers[0] == SellerVAT }

// NameOf returns an invoice's full name, or "" if it lacks a part or the buyer has numbered it.
func (c Chain) NameOf(of Invoice) string {
	if !c.with.namesInvoices() || of.VAT == "" {
		return ""
	}

	v := invoice{with: c.with, kind: kindInvoice, number: of.Number, dated: true}
	v.setType([]byte(of.Type))
	v.date, _ = isoDate(of.Date)
	if day, isBasic := basicDate(of.Date); isBasic {
		v.date = day
	}

	id := vatNumber([]byte(of.VAT))
	if v.selfBilled || isPlaceholder(SellerVAT, id) {
		return ""
	}
	if !hasCountry(string(id)) {
		id = append([]byte(vatPrefix(of.Country)), id...)
	}
	v.offer(SellerVAT, nil, id)

	name, _ := v.key(sharedScheme, invoiceCodes{}, c.with) // it is zero without a number or date
	return name.full
}

// InvoiceName returns the full name of the numbered document in which one of DocumentFormats has found a key.
// It is "" for a test, for any other type, and if the document's key is that name already.
func (c Chain) InvoiceName(m *Message, own *Found) string {
	if !c.with.namesInvoices() || own.suffix > 0 {
		return ""
	}

	switch own.Extractor {
	case EDIFACT:
		return c.NameOf(edifactInvoice(c.with.prepare(m.Value).data))
	case X12:
		return c.NameOf(x12Invoice(c.with.prepare(m.Value).data, c.with))
	case UBL, CII:
		return c.xmlInvoiceName(m, own)
	case FatturaPA, KSeF:
		return c.NameOf(nationalInvoice(own))
	}
	return ""
}

func hasCountry(id string) bool { return len(id) > 2 && isUpper(id[0]) && isUpper(id[1]) }

// vatPrefix returns what starts the VAT IDs of a country, or "" if that is no code of two letters.
func vatPrefix(country string) string {
	switch country = strings.ToUpper(country); {
	case len(country) != 2 || !isUpper(country[0]) || !isUpper(country[1]):
		return ""
	case country == "GR":
		return "EL"
	}
	return country
}

// sellerVAT chooses among the parties of an interchange. A party's VAT ID follows its name.
type sellerVAT struct {
	rank    int // of the party that is being read: 1 + its index in sellerRoles, or 0
	country string

	best     Invoice
	bestRank int
}

func (s *sellerVAT) party(role string) {
	s.rank = 1 + slices.Index(sellerRoles, role)
	s.country = ""
}

func (s *sellerVAT) offer(id string) {
	isBetter := s.bestRank == 0 || s.rank < s.bestRank
	if isBetter && !isPlaceholder(SellerVAT, []byte(id)) {
		s.best = Invoice{VAT: id, Country: s.country}
		s.bestRank = s.rank
	}
}

// edifactInvoice reads the first message of a checked interchange, up to its first line.
func edifactInvoice(data []byte) Invoice {
	const nadCountry = 9
	var seller sellerVAT
	eachMessage(data, func(s *service, _ []byte, d businessDocument, body []byte) bool {
		if d.kind != "INVOIC" && d.kind != "IFTFCC" {
			return false
		}

		var nad []byte
		rest := s.readHeading(body, &d)
		for tag, segment := range s.Segments(&rest) {
			name := string(tag[:])
			if name == "LIN" || name == "UNS" || name == "UNT" || seller.bestRank == 1 {
				break
			}
			if name == "NAD" {
				nad = segment
				seller.party(s.valueAt(nad, 1, 0))
			}
			if name == "RFF" && seller.rank > 0 && s.valueAt(segment, 1, 0) == "VA" {
				seller.country = s.valueAt(nad, nadCountry, 0)
				seller.offer(s.valueAt(segment, 1, 1))
			}
		}

		seller.best.Type = d.subtype
		seller.best.Number = d.number
		seller.best.Date = d.date
		return false
	})
	return seller.best
}

// x12Invoice reads the first set of a checked interchange, up to its first line.
func x12Invoice(data []byte, with *settings) Invoice {
	var seller sellerVAT
	eachSet(data, with, func(h *isa, _ group, st, body []byte) ([]byte, bool) {
		if h.field(head(st, maxDocumentHeader), 1) != "810" {
			return nil, false
		}

		var d typedDocument
		for segment := st; len(body) > 0 && !h.is(segment, "IT1") && !h.is(segment, "SE"); {
			segment, body = h.cut(bytes.TrimLeft(body, outerBlanks))
			segment = head(segment, maxDocumentHeader)
			switch {
			case h.is(segment, "BIG"):
				h.readBeginning(segment, new(documentTypes["810"]), &d)
			case h.is(segment, "N1"):
				seller.party(h.field(segment, 1))
			case seller.rank == 0:
			case h.is(segment, "N4"):
				seller.country = h.field(segment, 4)
			case h.is(segment, "REF") && h.field(segment, 1) == "VX":
				seller.offer(h.field(segment, 2))
			}
		}

		if d.series == "CR" {
			seller.best.Type = "381"
		}
		seller.best.Number = d.number
		seller.best.Date = d.date
		return nil, false
	})
	return seller.best
}

// nationalTypes maps the types of FatturaPA and KSeF that the seller numbers to UNTDID 1001.
var nationalTypes = map[string]string{
	"TD01": "380", "TD06": "380", "TD07": "380", "TD24": "380", "TD25": "380", "TD26": "380",
	"TD02": "386", "TD03": "386", "TD04": "381", "TD08": "381", "TD05": "383", "TD09": "383",

	"VAT": "380", "ROZ": "380", "UPR": "380", "ZAL": "386", "KOR": "381", "KOR_ZAL": "381", "KOR_ROZ": "381",
}

// nationalInvoice reads a key of FatturaPA or KSeF. One with a further field is self-billed.
func nationalInvoice(own *Found) Invoice {
	fields := strings.Split(own.full[len(own.Extractor+":"):], "/")
	code, known := nationalTypes[fields[0]]
	if !known || len(fields) != 4 || strings.HasPrefix(fields[1], "name:") {
		return Invoice{}
	}

	v := Invoice{Type: code, VAT: decodedPart(fields[1]), Country: "PL", Number: decodedPart(fields[2]), Date: own.issued}
	if own.Extractor == FatturaPA {
		v.Country, v.VAT, _ = strings.Cut(v.VAT, ":")
	}
	return v
}

// decodedPart undoes appendPart.
func decodedPart(part string) string {
	pieces := strings.Split(part, "%")
	text := []byte(pieces[0])
	for _, piece := range pieces[1:] {
		text, _ = hex.AppendDecode(text, []byte(piece[:2])) // appendPart has written two digits
		text = append(text, piece[2:]...)
	}
	return string(text)
}

// ublKinds has the kinds of the UBL types that are invoices, but have their root's name in their keys.
var ublKinds = map[string]string{"DebitNote": kindDebitNote, "FreightInvoice": kindInvoice}

// xmlInvoiceName names those types, and the invoices whose VAT ID lacks the country of their address.
func (c Chain) xmlInvoiceName(m *Message, own *Found) string {
	kind, rest, _ := strings.Cut(own.full[len(own.Extractor+":"):], "/")
	rest, byVAT := strings.CutPrefix(rest, string(SellerVAT)+":")
	if !byVAT || !own.NamesInvoice() || strings.Count(rest, "/") != 2 { // a further field is a buyer or a hash
		return ""
	}

	var seller sellerCountry
	if !hasCountry(rest) {
		Walk(m.Value, &seller)
	}
	prefix := vatPrefix(string(trimBlanks(seller.code)))
	if prefix == "" && ublKinds[kind] == "" {
		return ""
	}
	return sharedScheme + ":" + cmp.Or(ublKinds[kind], kind) + "/" + string(SellerVAT) + ":" + prefix + rest
}

// sellerCountry is a Visitor that finds BT-40.
type sellerCountry struct {
	path []string // the open elements, from the root on
	code []byte
}

var countryPaths = [][]string{
	{"AccountingSupplierParty", "Party", "PostalAddress", "Country", "IdentificationCode"},
	{"SupplyChainTradeTransaction", "ApplicableHeaderTradeAgreement", "SellerTradeParty", "PostalTradeAddress", "CountryID"},
}

func (s *sellerCountry) Enter(name, _ []byte) bool {
	path := append(s.path, string(name)) //nolint:gocritic // it replaces s.path only if it leads on
	below := path[1:]
	leadsOn := func(to []string) bool { return len(below) <= len(to) && slices.Equal(below, to[:len(below)]) }
	if !slices.ContainsFunc(countryPaths, leadsOn) {
		return false
	}
	s.path = path
	return true
}

func (s *sellerCountry) Text(text []byte) {
	if len(s.path) > len(countryPaths[0]) && len(s.code) < maxValue {
		s.code = append(s.code, text...)
	}
}

func (s *sellerCountry) Leave() { s.path = s.path[:len(s.path)-1] }
