package msgkey

import (
	"bytes"
	"unicode"
)

// isPlaceholder recognizes what senders write in a mandatory field when they have no
// identifier. Unrelated sellers share such values.
func isPlaceholder(kind Seller, value []byte) bool {
	for _, c := range value {
		if c >= '1' && c <= '8' {
			return false
		}
	}
	if kind == SellerVAT || kind == SellerTax {
		// No digits, only zeros or only nines.
		return !bytes.ContainsRune(value, '0') || !bytes.ContainsRune(value, '9')
	}
	word := bytes.Map(func(r rune) rune {
		if r != '9' && !unicode.IsLetter(r) {
			return -1
		}
		return unicode.ToUpper(r)
	}, value)
	switch string(bytes.Trim(word, "X")) {
	case "", "NA", "NONE", "NULL", "NIL", "UNKNOWN", "NOTAPPLICABLE", "NOTPROVIDED", "TBD":
		return true
	}
	return false
}
