package feed

import (
	"bytes"

	"github.com/google/uuid"
)

// beforeNumber may lead a number: padding, a sign, or a separator as in 1,250.00.
const beforeNumber = " +-.,"

// appendWithoutNumbers appends a text without its numbers and UUIDs: stock-9.csv becomes stock.csv.
func appendWithoutNumbers(to, text []byte) []byte {
	for len(text) > 0 {
		length := numberLength(text)
		if length == 0 {
			to = append(to, text[0])
			length = 1
		} else {
			to = bytes.TrimRight(to, beforeNumber)
		}
		text = text[length:]
	}
	return to
}

// numberLength returns the length of the UUID or digit that a text starts with, or 0.
func numberLength(text []byte) int {
	const withDashes, withoutDashes = 36, 32

	if len(text) >= withDashes && text[8] == '-' && uuid.Validate(string(text[:withDashes])) == nil {
		return withDashes
	}
	if len(text) >= withoutDashes && isHex(text[:withoutDashes]) {
		return len(text) - len(bytes.TrimLeft(text, "0123456789abcdefABCDEF"))
	}
	if isDigit(text[0]) {
		return 1
	}
	return 0
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isHex(text []byte) bool {
	for _, c := range text {
		if lower := c | 0x20; !isDigit(c) && (lower < 'a' || lower > 'f') {
			return false
		}
	}
	return true
}
