package msgkey

import (
	"bytes"
	"slices"
)

// Namespace names of UBL 2.1.
const (
	ublSpacePrefix     = "urn:oasis:names:specification:ubl:schema:xsd:"
	ublInvoiceSpace    = "urn:oasis:names:specification:ubl:schema:xsd:Invoice-2"
	ublCreditNoteSpace = "urn:oasis:names:specification:ubl:schema:xsd:CreditNote-2" //nolint:gosec // G101: a namespace name
	ublAggregate       = "urn:oasis:names:specification:ubl:schema:xsd:CommonAggregateComponents-2"
	ublBasic           = "urn:oasis:names:specification:ubl:schema:xsd:CommonBasicComponents-2"
)

// Places in an Invoice or CreditNote.
const (
	ublRoot = firstOfBody + iota
	ublID
	ublIssueDate
	ublSupplier
	ublParty
	ublEndpoint
	ublIdentification
	ublIdentificationID
	ublTax
	ublTaxCompany
	ublTaxScheme
	ublTaxSchemeID
	ublLegal
	ublLegalCompany
	ublAccount
	ublPartyName
	ublName
	ublTypeCode
)

// ublSteps leads to the fields that version 1 reads.
var ublSteps = append([]step{
	{from: document, space: ublInvoiceSpace, local: "Invoice", to: ublRoot},
	{from: document, space: ublCreditNoteSpace, local: "CreditNote", to: ublRoot},
	{from: document, space: sbdhSpace, local: sbdhRoot, to: envelope},
	{from: envelope, space: sbdhSpace, local: "StandardBusinessDocumentHeader", to: envelopeHeader},
	{from: envelope, space: ublInvoiceSpace, local: "Invoice", to: ublRoot},
	{from: envelope, space: ublCreditNoteSpace, local: "CreditNote", to: ublRoot},
	{from: envelope, local: "*", to: otherBody},

	{from: ublRoot, space: ublBasic, local: "ID", to: ublID, text: true},
	{from: ublRoot, space: ublBasic, local: "IssueDate", to: ublIssueDate, text: true},
	{from: ublRoot, space: ublAggregate, local: "AccountingSupplierParty", to: ublSupplier},
	{from: ublSupplier, space: ublAggregate, local: "Party", to: ublParty},
}, ublPartySteps...)

var ublPartySteps = []step{
	{from: ublParty, space: ublBasic, local: "EndpointID", to: ublEndpoint, text: true},
	{from: ublParty, space: ublAggregate, local: "PartyIdentification", to: ublIdentification},
	{from: ublIdentification, space: ublBasic, local: "ID", to: ublIdentificationID, text: true},
	{from: ublParty, space: ublAggregate, local: "PartyTaxScheme", to: ublTax},
	{from: ublTax, space: ublBasic, local: "CompanyID", to: ublTaxCompany, text: true},
	{from: ublTax, space: ublAggregate, local: "TaxScheme", to: ublTaxScheme},
	{from: ublTaxScheme, space: ublBasic, local: "ID", to: ublTaxSchemeID, text: true},
	{from: ublParty, space: ublAggregate, local: "PartyLegalEntity", to: ublLegal},
	{from: ublLegal, space: ublBasic, local: "CompanyID", to: ublLegalCompany, text: true},
}

var ublNameSteps = []step{
	{from: ublParty, space: ublAggregate, local: "PartyName", to: ublPartyName},
	{from: ublPartyName, space: ublBasic, local: "Name", to: ublName, text: true},
	{from: ublLegal, space: ublBasic, local: "RegistrationName", to: ublName, text: true},
}

// ublSteps2 adds self-billing, the type code and the fallback identifiers.
var ublSteps2 = slices.Concat([]step{
	{from: document, space: ublSpacePrefix + "SelfBilledInvoice-2", local: "SelfBilledInvoice", to: ublRoot},
	{from: document, space: ublSpacePrefix + "SelfBilledCreditNote-2", local: "SelfBilledCreditNote", to: ublRoot},
	{from: envelope, space: ublSpacePrefix + "SelfBilledInvoice-2", local: "SelfBilledInvoice", to: ublRoot},
	{from: envelope, space: ublSpacePrefix + "SelfBilledCreditNote-2", local: "SelfBilledCreditNote", to: ublRoot},
}, ublSteps, ublNameSteps, []step{
	{from: ublSupplier, space: ublBasic, local: "CustomerAssignedAccountID", to: ublAccount, text: true},
	{from: ublRoot, space: ublBasic, local: "InvoiceTypeCode", to: ublTypeCode, text: true},
	{from: ublRoot, space: ublBasic, local: "CreditNoteTypeCode", to: ublTypeCode, text: true},
})

var ublBuyerSteps = withElement(ublSteps2, ublSupplier, "AccountingCustomerParty")

func (s *settings) ublSteps() []step {
	if s.v2() {
		return ublSteps2
	}
	return ublSteps
}

// fromUBL extracts the key of a UBL document, bare or in an SBDH envelope. Version 1
// reads only invoices and credit notes.
func fromUBL(_ *Message, p payload, with *settings) (Found, Code, bool) {
	f, code, found := fromUBLInvoice(&p, with)
	if code == UBLUnknownRoot && with.v2() {
		return fromUBLDocument(&p, with)
	}
	return f, code, found
}

// fromUBLInvoice extracts ubl:{kind}/{seller}/{BT-1}/{BT-2}.
func fromUBLInvoice(p *payload, with *settings) (Found, Code, bool) {
	if !p.mayBe("Invoice", "CreditNote", sbdhRoot) && (!with.v2() || !hasPrefix(p.root, "SelfBilled")) {
		return Found{}, UBLUnknownRoot, false
	}
	u := ubl{with: with}
	if code, found := newWalker(p.data, with.ublSteps(), UBLUnknownRoot).read(&u); code != "" {
		return Found{}, code, found
	}
	if u.selfBilled { // rare enough for a second pass
		buyer := ubl{with: with}
		if code, found := newWalker(p.data, ublBuyerSteps, UBLUnknownRoot).read(&buyer); code != "" {
			return Found{}, code, found
		}
		u.buyer = buyer.party()
	}
	f, code := u.key(UBL, invoiceCodes{UBLMissingID, UBLMissingIssueDate, UBLBadIssueDate, UBLMissingSeller}, with)
	return f, code, true
}

// ubl collects the identity of a UBL invoice.
type ubl struct {
	invoice

	scheme  []byte // schemeID of the identifier that is open
	company []byte // of the PartyTaxScheme that is open
	vat     bool   // and that it is for VAT
}

func (u *ubl) take(w *walker, at place, ended bool) Code {
	switch {
	case u.done:
	case at == ublRoot:
		u.seen, u.done = true, ended
		if !ended {
			u.kind = kindInvoice
			u.selfBilled = hasPrefix(w.rawAttr("*"), "SelfBilled")
			if bytes.HasSuffix(w.rawAttr("*"), []byte("CreditNote")) {
				u.kind = kindCreditNote
			}
		}
	case at == otherBody:
		return w.unknown
	case ended:
		u.close(at, w)
	default:
		u.begin(at, w)
	}
	return ""
}

func (u *ubl) begin(at place, w *walker) {
	switch at {
	case ublEndpoint, ublIdentificationID, ublLegalCompany:
		u.scheme = w.attr("schemeID")
	case ublTax:
		u.company, u.vat = nil, false
	default: // nothing to remember
	}
}

func (u *ubl) close(at place, w *walker) {
	switch at {
	case ublID:
		first(&u.number, w.content())
	case ublIssueDate:
		if v := w.content(); len(v) > 0 && !u.dated {
			u.dated = true
			u.date, _ = isoDate(string(v))
		}
	case ublName:
		if v := w.content(); len(v) > 0 {
			u.name = string(v) // the legal name comes last, and is the one that CII has
		}
	case ublAccount:
		first(&u.account, w.content())
	case ublTypeCode:
		u.setType(w.content())
	case ublTaxCompany:
		u.company = bytes.Clone(w.content())
	case ublTaxSchemeID:
		u.vat = bytes.EqualFold(w.content(), []byte("VAT"))
	case ublTax:
		if u.vat {
			u.offer(SellerVAT, nil, u.company)
		} else {
			u.offer(SellerTax, nil, u.company)
		}
	case ublLegalCompany:
		u.offer(SellerRegistration, u.scheme, w.content())
	case ublIdentificationID:
		if string(u.scheme) != "SEPA" { // BT-90, the creditor for direct debits
			u.offer(SellerID, u.scheme, w.content())
		}
	case ublEndpoint:
		u.offer(SellerEndpoint, u.scheme, w.content())
	default: // on the way to one of these
	}
}

// first keeps the first value that is not empty.
func first(at *string, value []byte) {
	if *at == "" {
		*at = string(value)
	}
}
