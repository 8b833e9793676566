package doctype

import (
	"regexp"
	"strings"

	"dedupledger/internal/core/msgkey"
)

// The issuer of a built-in type has several paths, so only its form shows that it is a VAT ID.
var (
	vatID             = regexp.MustCompile(`^[A-Z]{2} ?[A-Z]?[0-9][0-9A-Z .-]{6,}$`)
	finnishBusinessID = regexp.MustCompile(`^[0-9]{7}-?[0-9]$`) // the VAT ID has the same digits
)

// invoiceTypes maps the first series of a built-in type to UNTDID 1001. It leaves out self-billing and tests.
var invoiceTypes = map[[2]string]string{
	{"facturae", "FC"}: "380", {"facturae", "FA"}: "380",
	{"finvoice", "INV01"}: "380", {"finvoice", "INV02"}: "381",
	{"ebinterface", "Invoice"}: "380", {"ebinterface", "FinalSettlement"}: "380",
	{"ebinterface", "InvoiceForPartialDelivery"}: "380", {"ebinterface", "InvoiceForAdvancePayment"}: "386",
	{"ebinterface", "CreditMemo"}: "381", {"ebinterface", "SubsequentCredit"}: "381",
	{"ebinterface", "SubsequentDebit"}: "383",
	{IDocInvoice, "INVO"}:              "380", {IDocInvoice, "CRME"}: "381",
}

// Invoice returns what names an invoice of a built-in type in every format. It is zero for any other document.
func (d *Document) Invoice() msgkey.Invoice { return d.invoice }

// invoiceOf takes the values of a document's fields.
func (t *Type) invoiceOf(issuer, series, number []string, date string) msgkey.Invoice {
	if !t.Builtin || len(issuer) != 1 || len(series) == 0 {
		return msgkey.Invoice{}
	}
	code, known := invoiceTypes[[2]string{t.Name, series[0]}]

	// A Spanish invoice's number starts with its series.
	v := msgkey.Invoice{Type: code, VAT: issuer[0], Number: strings.Join(series[1:], "") + number[0], Date: date}
	switch {
	case !known:
		return msgkey.Invoice{}
	case t.Name == "facturae":
		v.Country = "ES"
	case t.Name == "finvoice" && finnishBusinessID.MatchString(v.VAT):
		v.Country = "FI"
	case t.Name != IDocInvoice && !vatID.MatchString(v.VAT):
		return msgkey.Invoice{}
	}
	return v
}
