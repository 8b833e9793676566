package msgkey

import "bytes"

func mayBeNonFinite(value []byte) bool {
	return bytes.Contains(value, []byte("NaN")) || bytes.Contains(value, []byte("Infinity"))
}

// withNulls returns a copy of a document in which null stands for each NaN, Infinity and
// -Infinity outside strings. Python writes those by default, although JSON has no such numbers.
// The copy serves only to find the ID: no hash may take NaN for null.
func withNulls(data []byte) []byte {
	out := make([]byte, 0, len(data))
	for len(data) > 0 {
		n := 1
		if data[0] == '"' {
			n = stringEnd(data)
		} else if word := nonFiniteLength(data); word > 0 {
			out = append(out, "null"...)
			data = data[word:]
			continue
		}
		out = append(out, data[:n]...)
		data = data[n:]
	}
	return out
}

func nonFiniteLength(data []byte) int {
	for _, word := range [...]string{"NaN", "Infinity", "-Infinity"} {
		if hasPrefix(data, word) {
			return len(word)
		}
	}
	return 0
}
