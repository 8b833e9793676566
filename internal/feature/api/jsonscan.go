package api

import (
	"bytes"
	"encoding/json"
	"iter"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// elements yields the members of a valid object (quoted name, value) or the elements of
// a valid array (nil, value), as parts of raw. json.Unmarshal would validate the text
// again, scan it once more and copy every value.
func elements(raw []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		var name []byte
		for rest := bytes.TrimSpace(raw)[1:]; len(rest) > 0; {
			end := valueEnd(rest)
			part := bytes.TrimSpace(rest[:end])
			if rest[end] == ':' {
				name = part
			} else if len(part) == 0 || !yield(name, part) {
				return
			}
			rest = rest[end+1:]
		}
	}
}

// valueEnd is the index of the colon, comma or bracket that follows the first value of
// text, which is the rest of a valid object or array.
func valueEnd(text []byte) int {
	depth := 0
	for i := 0; ; i++ {
		switch c := text[i]; {
		case c == '"':
			i = stringEnd(text, i)
		case c == '{' || c == '[':
			depth++
		case depth == 0 && (c == ':' || c == ',' || c == '}' || c == ']'):
			return i
		case c == '}' || c == ']':
			depth--
		}
	}
}

// stringEnd is the index of the quote that closes the valid string opened at i.
func stringEnd(text []byte, i int) int {
	for {
		i += 1 + bytes.IndexByte(text[i+1:], '"')
		backslashes := 0
		for text[i-1-backslashes] == '\\' {
			backslashes++
		}
		if backslashes%2 == 0 {
			return i
		}
	}
}

// unquote reads a valid JSON string.
func unquote(quoted []byte) string {
	if bytes.IndexByte(quoted, '\\') < 0 {
		return string(quoted[1 : len(quoted)-1])
	}
	var text string
	_ = json.Unmarshal(quoted, &text) // already validated
	return text
}

// hasLoneSurrogate finds an unpaired surrogate escape (RFC 8259 §8.2). raw is valid JSON, so every
// backslash starts a complete escape.
func hasLoneSurrogate(raw []byte) bool {
	for {
		i := bytes.IndexByte(raw, '\\')
		if i < 0 {
			return false
		}
		if raw = raw[i:]; raw[1] != 'u' {
			raw = raw[2:]
			continue
		}
		first := hex4(raw[2:6])
		raw = raw[6:]
		if !utf16.IsSurrogate(first) {
			continue
		}
		if len(raw) < 6 || raw[0] != '\\' || raw[1] != 'u' || utf16.DecodeRune(first, hex4(raw[2:6])) == utf8.RuneError {
			return true
		}
		raw = raw[6:]
	}
}

// hex4 reads four hex digits.
func hex4(digits []byte) rune {
	n, _ := strconv.ParseInt(string(digits), 16, 32) // already validated
	return rune(n)
}
