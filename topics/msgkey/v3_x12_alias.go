package msgkey

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
)

// x12Reference is where a transaction set has a number that its sender uses once.
type x12Reference struct {
	segment string
	element int
}

// x12Unique lists, for key version 3, the sets whose identical body can only be a resend. Senders often
// fill their number with a constant, so a hash of the body goes with it.
var x12Unique = map[string]x12Reference{
	"110": {"B3", 2},  // air freight invoice
	"210": {"B3", 2},  // motor freight invoice
	"310": {"B3", 2},  // ocean freight invoice
	"180": {"BGN", 2}, // return
	"275": {"BGN", 2}, // claim attachment
	"812": {"BCD", 2}, // credit or debit adjustment
	"820": {"TRN", 2}, // payment
	"834": {"BGN", 2}, // enrollment
	"835": {"TRN", 2}, // claim payment
	"837": {"BHT", 3}, // claim
	"861": {"BRA", 1}, // receiving advice
	"867": {"BPT", 2}, // resale report
	"875": {"G50", 3}, // grocery order
	"880": {"G01", 2}, // grocery invoice
	"943": {"W06", 2}, // stock transfer shipment
	"944": {"W17", 3}, // stock transfer receipt
	"945": {"W06", 2}, // warehouse shipment
}

// readUnique reads the segments between ST and SE, and returns the rest. It gives d the
// set's number and, as its version, a hash that does not depend on the separators.
func (h *isa) readUnique(data []byte, at x12Reference, table *translation, d *businessDocument) []byte {
	hash := sha256.New()
	var form []byte
	for len(data) > 0 {
		data = bytes.TrimLeft(data, outerBlanks)
		segment, behind := h.cut(data)
		if h.is(segment, "ST") {
			break
		}
		if h.is(segment, "SE") {
			d.version = hex.EncodeToString(hash.Sum(nil)[:contentHex/2])
			return behind
		}
		if d.number == "" && h.is(segment, at.segment) {
			d.number = h.field(head(segment, maxDocumentHeader), at.element)
		}
		form = append(appendX12Segment(form[:0], segment, h.binaryEnd(data), h, table), formTerminator)
		_, _ = hash.Write(form) // a hash returns no error
		data = behind
	}
	d.number = "" // the set has no end
	return data
}
