package docalias

import "strings"

// IsInvoiceName reports whether a key names an invoice in every format. UBL and CII have such a key. Any other
// invoice has it as an alias if it names its seller's VAT ID, or comes with its Factur-X PDF.
func IsInvoiceName(key string) bool {
	return strings.HasPrefix(key, "inv:") && !strings.Contains(key, "/flow:")
}

// Addressee returns the type and the recipients that a document's key names, or "" for any other key.
func Addressee(key string) (documentType, recipients string) {
	a, ok := Parse(key)
	if !ok {
		return "", ""
	}
	documentType, _, _ = strings.Cut(a.Type, ":")
	_, group, _ := strings.Cut(a.Rest, "/to:")
	return documentType, a.Recipient + "/" + group
}
