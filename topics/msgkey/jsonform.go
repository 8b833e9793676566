package msgkey

import (
	"bufio"
	"bytes"
	"unicode/utf8"

	"github.com/gowebpki/jcs"
)

const (
	maxCanonicalJSON = 4 << 20 // the library holds the whole tree in memory
	maxExactInteger  = "9007199254740991"
)

// jsonForm writes the JSON Canonicalization Scheme (RFC 8785).
func jsonForm(w *bufio.Writer, m *Message, _ payload) bool {
	if len(m.Value) > maxCanonicalJSON {
		return false
	}
	doc, ok := readJSON(detect(m.Value))
	if !ok || !utf8.Valid(doc) || !withinJCSLimits(doc) {
		return false
	}
	form, err := jcs.Transform(doc)
	if err == nil {
		_, err = w.Write(form)
	}
	return err == nil
}

// withinJCSLimits checks the nesting and integers of valid JSON. JCS rounds numbers to
// float64, which would hide a change in a long ID.
func withinJCSLimits(doc []byte) bool {
	for depth := 0; len(doc) > 0; {
		n := 1
		switch c := doc[0]; {
		case c == '"':
			n = stringEnd(doc)
		case c == '{' || c == '[':
			depth++
		case c == '}' || c == ']':
			depth--
		case isDigit(c):
			n = scalarEnd(doc)
		}
		if depth > maxDepth || isInexactInteger(doc[:n]) {
			return false
		}
		doc = doc[n:]
	}
	return true
}

func isInexactInteger(token []byte) bool {
	extra := len(token) - len(maxExactInteger)
	return extra >= 0 && digits(token) && (extra > 0 || bytes.Compare(token, []byte(maxExactInteger)) > 0)
}
