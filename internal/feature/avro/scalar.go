package avro

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"math"
	"math/big"
	"strconv"
	"unicode/utf8"

	"github.com/google/uuid"

	"dedupledger/topics"
)

// maxDecimalBytes bounds the conversion to digits, which takes more than linear time.
const maxDecimalBytes = 512

func (t *transcoder) scalar(n *node) {
	switch n.kind {
	case kindLong:
		t.out = strconv.AppendInt(t.out, t.long(), 10)
	case kindString:
		t.text()
	case kindEnum:
		if i, ok := t.index(len(n.symbols)); ok {
			t.out = append(t.out, n.symbols[i]...)
		}
	case kindBoolean:
		if b, ok := t.bytes(1); ok && b[0] <= 1 {
			t.out = strconv.AppendBool(t.out, b[0] == 1)
		} else {
			t.fail(topics.CodeAvroMalformed)
		}
	case kindFloat:
		if b, ok := t.bytes(4); ok {
			t.out = appendFloat(t.out, float64(math.Float32frombits(binary.LittleEndian.Uint32(b))), 32)
		}
	case kindDouble:
		if b, ok := t.bytes(8); ok {
			t.out = appendFloat(t.out, math.Float64frombits(binary.LittleEndian.Uint64(b)), 64)
		}
	default:
		if b, ok := t.bytes(n.size); ok {
			t.binary(n, b)
		}
	}
}

// binary writes the types that are made of bytes as a string.
func (t *transcoder) binary(n *node, b []byte) {
	t.out = append(t.out, '"')
	switch {
	case n.kind == kindUUID:
		t.out = append(t.out, uuid.UUID(b).String()...)
	case n.kind != kindDecimal:
		t.out = base64.StdEncoding.AppendEncode(t.out, b)
	case len(b) > maxDecimalBytes:
		t.fail(topics.CodeAvroTooLarge)
	default:
		t.out = appendDecimal(t.out, b, n.scale)
	}
	t.out = append(t.out, '"')
}

func (t *transcoder) text() {
	b, _ := t.bytes(-1)
	if !utf8.Valid(b) {
		t.fail(topics.CodeAvroMalformed)
	}
	t.out = appendString(t.out, b)
}

// appendString quotes valid UTF-8.
func appendString(dst, s []byte) []byte {
	const hex = "0123456789abcdef"
	dst = append(dst, '"')
	from := 0
	for i, c := range s {
		if c >= ' ' && c != '"' && c != '\\' {
			continue
		}
		if dst, from = append(dst, s[from:i]...), i+1; c < ' ' {
			dst = append(dst, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		} else {
			dst = append(dst, '\\', c)
		}
	}
	return append(append(dst, s[from:]...), '"')
}

func appendFloat(dst []byte, f float64, bits int) []byte {
	switch size := math.Abs(f); {
	case math.IsNaN(f) || math.IsInf(f, 0):
		return append(strconv.AppendFloat(append(dst, '"'), f, 'g', -1, bits), '"')
	case size != 0 && (size < 1e-6 || size >= 1e21):
		return strconv.AppendFloat(dst, f, 'e', -1, bits)
	default:
		return strconv.AppendFloat(dst, f, 'f', -1, bits)
	}
}

// appendDecimal writes a big-endian two's complement number divided by 10^scale.
func appendDecimal(dst, b []byte, scale int) []byte {
	var stack [40]byte
	digits, negative := bytes.CutPrefix(appendSigned(stack[:0], b), []byte{'-'})
	if negative {
		dst = append(dst, '-')
	}
	whole := max(len(digits)-scale, 0)
	if dst = append(dst, digits[:whole]...); whole == 0 {
		dst = append(dst, '0')
	}
	fraction := bytes.TrimRight(digits[whole:], "0")
	if len(fraction) == 0 {
		return dst
	}
	dst = append(dst, '.')
	for range scale - len(digits) {
		dst = append(dst, '0')
	}
	return append(dst, fraction...)
}

func appendSigned(dst, b []byte) []byte {
	negative := len(b) > 0 && b[0] >= 0x80
	if len(b) > 8 {
		n := new(big.Int).SetBytes(b)
		if negative {
			n.Sub(n, new(big.Int).Lsh(big.NewInt(1), 8*uint(len(b))))
		}
		return append(dst, n.String()...)
	}
	var n int64
	if negative {
		n = -1
	}
	for _, c := range b {
		n = n<<8 | int64(c)
	}
	return strconv.AppendInt(dst, n, 10)
}
