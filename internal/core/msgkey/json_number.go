package msgkey

import (
	"bytes"
	"strconv"
)

const (
	maxExactInteger = "9007199254740991"
	floatDigits     = 15  // a float64 holds every number of so many digits,
	floatExponent   = 300 // unless it is this far from 1
)

var digitBytes = classOf(isDigit)

// numberLength is the length of the JSON number at the start of data, or 0.
func numberLength(data []byte) int {
	at := 0
	if hasPrefix(data, "-") {
		at++
	}
	n := digitBytes.span(data[at:])
	hasLeadingZero := n > 1 && data[at] == '0'
	if n == 0 || hasLeadingZero {
		return 0
	}
	at += n

	// The fraction.
	if hasPrefix(data[at:], ".") {
		if n = digitBytes.span(data[at+1:]); n == 0 {
			return 0
		}
		at += 1 + n
	}

	// The exponent.
	if at == len(data) || (data[at] != 'e' && data[at] != 'E') {
		return at
	}
	at++
	if hasPrefix(data[at:], "+") || hasPrefix(data[at:], "-") {
		at++
	}
	if n = digitBytes.span(data[at:]); n == 0 {
		return 0
	}
	return at + n
}

// appendNumber spells a valid number as RFC 8785 does, with all its digits. With floats,
// it refuses one that is not the shortest spelling of a float64, and integers from 2^53.
func appendNumber(b, number []byte, floats bool) ([]byte, bool) {
	unsigned := bytes.TrimPrefix(number, []byte("-"))
	isShortInteger := len(unsigned) <= floatDigits && unsigned[0] != '0' && digitBytes.span(unsigned) == len(unsigned)
	if isShortInteger {
		return append(b, number...), true
	}
	var room [32]byte
	significant, point, ok := decimalOf(room[:0], unsigned)
	switch {
	case !ok:
		return b, false
	case len(significant) == 0:
		return append(b, '0'), true
	case floats && (isInexactInteger(unsigned) || !isFloat(unsigned, significant, point)):
		return b, false
	}
	return appendDecimal(append(b, number[:len(number)-len(unsigned)]...), significant, point), true
}

// decimalOf appends a number's digits without zeros at either end. The number is
// 0.digits times 10^point.
func decimalOf(b, unsigned []byte) (significant []byte, point int, ok bool) {
	point = digitBytes.span(unsigned)
	b, unsigned = append(b, unsigned[:point]...), unsigned[point:]
	if hasPrefix(unsigned, ".") {
		end := 1 + digitBytes.span(unsigned[1:])
		b, unsigned = append(b, unsigned[1:end]...), unsigned[end:]
	}
	if len(unsigned) > 0 {
		exponent, err := strconv.ParseInt(string(unsigned[1:]), 10, 30)
		if err != nil {
			return nil, 0, false
		}
		point += int(exponent)
	}
	significant = bytes.TrimLeft(b, "0")
	return bytes.TrimRight(significant, "0"), point - (len(b) - len(significant)), true
}

// appendDecimal follows Number::toString of ECMAScript.
func appendDecimal(b, significant []byte, point int) []byte {
	const zeros = "000000000000000000000"
	switch n := len(significant); {
	case n <= point && point <= len(zeros): // 12300
		return append(append(b, significant...), zeros[:point-n]...)
	case 0 < point && point <= len(zeros): // 1.23
		return append(append(append(b, significant[:point]...), '.'), significant[point:]...)
	case -6 < point && point <= 0: // 0.00123
		return append(append(append(b, "0."...), zeros[:-point]...), significant...)
	case n == 1: // 1e+30
		b = append(b, significant[0], 'e')
	default: // 1.23e+30
		b = append(append(append(b, significant[0], '.'), significant[1:]...), 'e')
	}
	if point > 0 {
		b = append(b, '+')
	}
	return strconv.AppendInt(b, int64(point-1), 10)
}
