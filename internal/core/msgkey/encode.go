package msgkey

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// MaxKey is the longest key, in characters. They are ASCII, so each is one byte.
const MaxKey = 200

// hashedPrefix is how much of a longer key stays readable before its hash.
const hashedPrefix = 110

const upperHex = "0123456789ABCDEF"

// Field is one field of a key: its parts in order, not yet encoded. Empty parts
// at its end do not count.
type Field []string

// Encode builds a key such as scheme:a:b/c from the fields {a, b} and {c}. Special bytes in a part
// become %XX. It is injective: two lists of fields give the same key
// only if they are equal but for empty parts at a field's end. A key longer
// than MaxKey takes the hashed form
// scheme ":" first 110 characters "~" hex(SHA-256(full key)).
func Encode(scheme string, fields ...Field) string { return limit(encode(scheme, fields...)) }

// encode returns the full key, however long it is.
func encode(scheme string, fields ...Field) string {
	var stack [256]byte
	return string(appendKey(stack[:0], scheme, fields...))
}

// encodeField allocates only if the field differs from its first part.
func encodeField(parts ...string) string {
	var stack [128]byte
	if b := appendKey(stack[:0], "", parts)[len(":"):]; string(b) != parts[0] {
		return string(b)
	}
	return parts[0]
}

func appendKey(b []byte, scheme string, fields ...Field) []byte {
	b = append(reserve(b, encodedLength(fields)), scheme...)
	for i, f := range fields {
		b = append(b, fieldSeparator(i))
		start := len(b)
		for j, part := range f {
			if j > 0 {
				b = append(b, ':')
			}
			b = appendPart(b, part)
		}
		b = endField(b, start)
	}
	return b
}

// reserve makes room for n more bytes and a short tail, once a buffer is large. append
// alone would grow it in small steps and allocate five times its size.
func reserve(b []byte, n int) []byte {
	if len(b)+n <= maxValue || len(b)+n <= cap(b) {
		return b
	}
	return append(make([]byte, 0, max(len(b)+n+MaxKey, 2*len(b))), b...)
}

// encodedLength is the most characters that the fields and their separators need.
func encodedLength(fields []Field) (n int) {
	for _, f := range fields {
		n++
		for _, part := range f {
			n += len("%XX")*len(part) + 1
		}
	}
	return n
}

func fieldSeparator(i int) byte {
	if i == 0 {
		return ':'
	}
	return '/'
}

// endField drops the empty parts at the end of the field that begins at start.
// An encoded part holds no colon, so trailing colons are always separators.
func endField(b []byte, start int) []byte {
	for len(b) > start && b[len(b)-1] == ':' {
		b = b[:len(b)-1]
	}
	return b
}

// appendPart appends one part, percent-encoded.
func appendPart[T ~string | ~[]byte](dst []byte, part T) []byte {
	dst = reserve(dst, len("%XX")*len(part))
	for i := range len(part) {
		c := part[i]
		if plain(c) {
			dst = append(dst, c)
			continue
		}
		dst = append(dst, '%', upperHex[c>>4], upperHex[c&0xF])
	}
	return dst
}

// plain reports whether a byte needs no percent-encoding.
func plain(c byte) bool { return keyBytes[c] }

func alphanumeric(c byte) bool {
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')
}

// limit cuts a key that is longer than MaxKey, and adds its hash. "~" is never written by
// the encoding, so a hashed key equals no plain one. The cut may fall into a
// %XX.
func limit(full string) string {
	if len(full) <= MaxKey {
		return full
	}
	cut := strings.IndexByte(full, ':') + 1 + hashedPrefix
	return full[:cut] + "~" + hexSum(full)
}

// hexSum hashes in pieces, to spare a copy of a key that has megabytes.
func hexSum(text string) string {
	hash, piece := sha256.New(), make([]byte, min(len(text), 4096))
	for len(text) > 0 {
		n := copy(piece, text)
		hash.Write(piece[:n])
		text = text[n:]
	}
	return hex.EncodeToString(hash.Sum(nil))
}
