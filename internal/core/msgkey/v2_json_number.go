package msgkey

import (
	"bytes"
	"strconv"
)

// Key versions 1 and 2 hash JSON only if a float64 holds each of its numbers.

// isFloat reports whether a number keeps its digits on the way through a float64.
func isFloat(unsigned, significant []byte, point int) bool {
	if len(significant) <= floatDigits && -floatExponent < point && point < floatExponent {
		return true
	}
	f, err := strconv.ParseFloat(string(unsigned), 64)
	if err != nil {
		return false
	}
	var text, room [32]byte
	shortest, at, _ := decimalOf(room[:0], strconv.AppendFloat(text[:0], f, 'e', -1, 64))
	return at == point && bytes.Equal(shortest, significant)
}

func isInexactInteger(token []byte) bool {
	extra := len(token) - len(maxExactInteger)
	return extra >= 0 && digits(token) && (extra > 0 || bytes.Compare(token, []byte(maxExactInteger)) > 0)
}
