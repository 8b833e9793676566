package msgkey

import "strings"

// byteClass is a set of bytes. In the inner loops one lookup replaces several comparisons.
type byteClass [256]bool

var (
	keyBytes     = classOf(func(c byte) bool { return alphanumeric(c) || strings.IndexByte("-._@+=,", c) >= 0 })
	xmlNameBytes = classOf(func(c byte) bool { return nameOctet(c, false) })
	// xmlTextBytes need no further check in character data.
	xmlTextBytes = classOf(func(c byte) bool {
		return c == '\n' || c == '\t' || c == '\r' || c >= ' ' && c < 0x80 && c != '<' && c != '&' && c != ']'
	})
	xmlValueBytes = classOf(func(c byte) bool { return xmlTextBytes[c] && c != '"' && c != '\'' })
)

func classOf(member func(byte) bool) (class byteClass) {
	for c := range 256 {
		class[c] = member(byte(c))
	}
	return class
}

// span counts the leading bytes of data that are in the class.
func (class *byteClass) span(data []byte) int {
	for i, c := range data {
		if !class[c] {
			return i
		}
	}
	return len(data)
}
