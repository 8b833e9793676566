package container

import (
	"cmp"
	"slices"
	"strings"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/account"
)

// A seller often sends one invoice in two forms: as XML, and as a PDF that embeds XML. The two may
// differ in their syntax, and so in their keys.

// invoiceName is what both forms agree on, in any syntax.
type invoiceName struct {
	seller string // the digits of its tax ID
	kind   string // inv, cn or dn, as in the key of UBL and CII
	number string
	year   string
}

// form is an invoice in a package.
type form struct {
	item     *Item
	name     invoiceName
	taxID    string
	accounts []string
}

// markSecondForms finds the PDFs whose invoice the package also has as XML.
func (r Reader) markSecondForms(documents []*Item) {
	pdfs := slices.DeleteFunc(slices.Clone(documents), func(it *Item) bool { return !it.inPDF })
	if len(pdfs) == 0 || len(pdfs) == len(documents) {
		return
	}

	asXML := map[invoiceName]*form{}
	for _, it := range documents {
		if it.inPDF {
			continue
		}
		if xml := r.formOf(it); xml != nil && asXML[xml.name] == nil {
			asXML[xml.name] = xml
		}
	}

	for _, it := range pdfs {
		pdf := r.formOf(it)
		if pdf == nil {
			continue
		}
		if xml := asXML[pdf.name]; xml != nil && xml.agreesWith(pdf) {
			it.Kind = SecondForm
			xml.item.secondForm = it
			delete(asXML, pdf.name)
		}
	}
}

// agreesWith reports whether two forms have one seller, and no account differs. Either may name fewer accounts.
func (f *form) agreesWith(other *form) bool {
	return sameID(f.taxID, other.taxID) && (f.hasAccountsOf(other) || other.hasAccountsOf(f))
}

func (f *form) hasAccountsOf(other *form) bool {
	for _, wanted := range other.accounts {
		if !slices.ContainsFunc(f.accounts, func(own string) bool { return sameID(own, wanted) }) {
			return false
		}
	}
	return true
}

// sameID compares tax IDs or accounts, of which one may lack its country or bank.
func sameID(a, b string) bool { return strings.HasSuffix(a, b) || strings.HasSuffix(b, a) }

// formOf returns nil unless an item is one XML invoice.
func (r Reader) formOf(it *Item) *form {
	id := r.identify(it.Content)
	var read invoiceVisitor
	if !id.Money || !msgkey.Walk(it.Content, &read) || len(read.accounts) > maxAccounts {
		return nil
	}

	fields := keyFields(id.Key)
	taxID := strings.TrimPrefix(strings.TrimPrefix(fields.Sender, "vat:"), "tax:")
	taxID = account.Compact(strings.ReplaceAll(taxID, ":", ""))
	name := invoiceName{seller: withoutCountry(taxID), kind: kindOf(fields.Type), number: fields.Number, year: fields.Year}
	if read.corrects && strings.HasPrefix(taxID, "PL") { // KSeF has one kind for corrections and credit notes
		name.kind = "cn"
	}
	return &form{item: it, name: name, taxID: taxID, accounts: read.accounts}
}

// invoiceKinds translates the types in keys. Any other type of a national format is an invoice.
var invoiceKinds = map[string]string{
	"inv:386":        "inv", // a prepayment invoice, which converters also write as 380
	"fatturapa:TD04": "cn", "fatturapa:TD08": "cn", "fatturapa:TD05": "dn", "fatturapa:TD09": "dn",
	"ksef:KOR": "cn", "ksef:KOR_ZAL": "cn", "ksef:KOR_ROZ": "cn", "ksef:KOR_VAT_RR": "cn",
	"ebinterface:CreditMemo": "cn", "ebinterface:SubsequentCredit": "cn", "ebinterface:SubsequentDebit": "dn",
	"finvoice:INV02": "cn", "ubl:DebitNote": "dn",
}

func kindOf(keyType string) string {
	if kind, isEuropean := strings.CutPrefix(keyType, "inv:"); isEuropean {
		return cmp.Or(invoiceKinds[keyType], kind)
	}
	return cmp.Or(invoiceKinds[keyType], "inv")
}

// invoiceVisitor reads what a key does not say about an invoice.
type invoiceVisitor struct {
	accounts []string // of its payees
	corrects bool     // its type code is that of a corrected invoice

	path []string
	text []byte
}

// Enter skips attributes, and the buyer's account of a direct debit.
func (v *invoiceVisitor) Enter(name, _ []byte) bool {
	if len(name) == 0 || name[0] == '@' || hasPrefix(name, "Payer") {
		return false
	}
	v.path = append(v.path, string(name))
	v.text = v.text[:0]
	return true
}

func (v *invoiceVisitor) Text(text []byte) { v.text = append(v.text, text...) }

func (v *invoiceVisitor) Leave() {
	name := v.path[len(v.path)-1]
	v.path = v.path[:len(v.path)-1]

	switch name {
	case "ID":
		if len(v.path) > 0 && v.path[len(v.path)-1] == "PayeeFinancialAccount" {
			v.addAccount()
		}
	case "IBAN", "IBANID", "ProprietaryID", "NrRB", "EpiAccountID":
		v.addAccount()
	case "TypeCode", "InvoiceTypeCode":
		v.corrects = v.corrects || strings.TrimSpace(string(v.text)) == "384"
	}
}

func (v *invoiceVisitor) addAccount() {
	found := account.Compact(strings.TrimSpace(string(v.text)))
	if found != "" && len(v.accounts) <= maxAccounts && !slices.Contains(v.accounts, found) {
		v.accounts = append(v.accounts, found)
	}
}

// markSecondFormByKey is the rule of key version 6: the package has two documents, and they have one key.
func markSecondFormByKey(documents []*Item) {
	if len(documents) != 2 || documents[0].inPDF == documents[1].inPDF {
		return
	}
	if key := invoiceKeyOf(documents[0].Content); key == "" || key != invoiceKeyOf(documents[1].Content) {
		return
	}
	for _, it := range documents {
		if it.inPDF {
			it.Kind = SecondForm
		}
	}
}

// invoiceKeyOf returns the key that an invoice has in both UBL and CII, or "".
func invoiceKeyOf(value []byte) string {
	m := &msgkey.Message{Value: value}
	found, code := documentFormats.Extract(m)
	if code != "" || !found.NamesInvoice() {
		return ""
	}
	return documentFormats.Identify(m, &found).Key
}
