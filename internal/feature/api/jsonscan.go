package api

import (
	"bytes"
	"encoding/json/jsontext"
	"iter"
)

// isJSON checks only the syntax. Names and Unicode are checked for each object that is read, so that
// one bad item of a batch does not fail the others.
func isJSON(raw []byte) bool {
	return jsontext.Value(raw).IsValid(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
}

// isUnicode reports whether valid JSON has neither malformed UTF-8 nor an unpaired surrogate.
func isUnicode(raw []byte) bool {
	return jsontext.Value(raw).IsValid(jsontext.AllowDuplicateNames(true))
}

// elements yields the members of a valid object (quoted name, value) or the elements of a valid
// array (nil, value), as parts of raw.
func elements(raw []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		d := jsontext.NewDecoder(bytes.NewBuffer(raw), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
		next := func() []byte {
			value, _ := d.ReadValue() // already validated
			end := int(d.InputOffset())
			return raw[end-len(value) : end]
		}

		opening, _ := d.ReadToken()
		isObject := opening.Kind() == '{'
		for kind := d.PeekKind(); kind != 0 && kind != '}' && kind != ']'; kind = d.PeekKind() {
			var name []byte
			if isObject {
				name = next()
			}
			if !yield(name, next()) {
				return
			}
		}
	}
}

// unquote reads a valid JSON string.
func unquote(quoted []byte) string {
	text, _ := jsontext.AppendUnquote(nil, quoted) // isUnicode finds the only possible error
	return string(text)
}
