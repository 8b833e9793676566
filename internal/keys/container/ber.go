package container

import (
	"bytes"
	"encoding/binary"
	"slices"

	"dedupledger/internal/core/msgkey"
)

const (
	maxElements = 200_000
	maxLevels   = 32

	berSequence    = 0x30
	berConstructed = 0x20
	berLongTag     = 0x1F
	berIndefinite  = 0x80

	signedDataLevel = 3    // of the fields of SignedData
	cmsCertificates = 0xA0 // the tag of one of them
)

// definite copies the one BER element of data with every length written out. The PKCS #7
// library needs this guard: it recurses without a limit, which ends the process, takes
// quadratic time for indefinite lengths, and ignores a second file after the first.
//
// The copy has no certificates. Nothing here needs them, and the library refuses a file for
// one that Go does not parse, as with a Brainpool key or a negative serial number.
func definite(data []byte) (der []byte, certified bool, code msgkey.Code) {
	c := berCopier{out: make([]byte, 0, len(data)+64)}
	rest, code := c.element(data, 0)
	if code == "" && !isPadding(rest) {
		code = msgkey.P7MBroken
	}
	return c.out, c.certified, code
}

type berCopier struct {
	out       []byte
	elements  int
	certified bool // there were certificates
}

func (c *berCopier) element(data []byte, level int) (rest []byte, code msgkey.Code) {
	if c.elements++; c.elements > maxElements || level == maxLevels {
		return nil, msgkey.ContainerTooComplex
	}
	length, rest, ok := berHeader(data)
	if !ok {
		return nil, msgkey.P7MBroken
	}
	c.out = append(c.out, data[0])
	start := len(c.out)
	switch {
	case data[0]&berConstructed == 0:
		c.out, rest = append(c.out, rest[:length]...), rest[length:]
	case length < 0:
		for code == "" && !hasPrefix(rest, "\x00\x00") {
			rest, code = c.element(rest, level+1)
		}
		rest = bytes.TrimPrefix(rest, []byte("\x00\x00"))
	default:
		for inner := rest[:length]; code == "" && len(inner) > 0; {
			inner, code = c.element(inner, level+1)
		}
		rest = rest[length:]
	}
	if level == signedDataLevel && data[0] == cmsCertificates {
		c.certified, c.out = c.certified || len(c.out) > start, c.out[:start]
	}
	c.out = slices.Insert(c.out, start, berLength(len(c.out)-start)...)
	return rest, code
}

// berHeader reads a tag of one byte, as CMS has them, and a length that data can hold. An
// indefinite length is -1.
func berHeader(data []byte) (length int, rest []byte, ok bool) {
	if len(data) < 2 || data[0]&berLongTag == berLongTag {
		return 0, nil, false
	}
	first, rest := int(data[1]), data[2:]
	switch {
	case first < berIndefinite:
		return first, rest, first <= len(rest)
	case first == berIndefinite:
		return -1, rest, data[0]&berConstructed != 0
	case first-berIndefinite > len(rest):
		return 0, nil, false
	}
	for _, c := range rest[:first-berIndefinite] {
		if length = length<<8 | int(c); length > len(rest) {
			return 0, nil, false
		}
	}
	rest = rest[first-berIndefinite:]
	return length, rest, length <= len(rest)
}

//nolint:gosec // n is a length, and digits has at most 8 bytes
func berLength(n int) []byte {
	if n < berIndefinite {
		return []byte{byte(n)}
	}
	digits := bytes.TrimLeft(binary.BigEndian.AppendUint64(nil, uint64(n)), "\x00")
	return append([]byte{berIndefinite | byte(len(digits))}, digits...)
}
