package msgkey

import (
	"bytes"
	"unicode"
)

const nilUUID = "00000000-0000-0000-0000-000000000000"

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
	return isPlaceholderWord(bytes.Trim(word, "X"))
}

// isPlaceholderNumber recognizes what senders write for want of a message's number. Zero
// is a number, because a counter may start there.
func isPlaceholderNumber(number string) bool {
	var stack [len("NOTAPPLICABLE")]byte
	word := stack[:0]
	for i := range len(number) {
		switch c := number[i]; {
		case c >= 0x80, isDigit(c):
			return number == nilUUID
		case !alphanumeric(c):
		case len(word) == len(stack):
			return false
		default:
			word = append(word, c&^('a'-'A'))
		}
	}
	return isPlaceholderWord(word) || string(word) == "UNDEFINED"
}

func isPlaceholderWord(word []byte) bool {
	switch string(word) {
	case "", "NA", "NONE", "NULL", "NIL", "UNKNOWN", "NOTAPPLICABLE", "NOTPROVIDED", "TBD":
		return true
	}
	return false
}

// number returns a message's number, or from version 3 "" for a placeholder.
func (s *settings) number(value string) string {
	if s.v3() && isPlaceholderNumber(value) {
		return ""
	}
	return value
}
