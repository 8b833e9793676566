package msgkey

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// x12Unique lists, for key version 3, the sets whose identical body can only be a resend. Senders often
// fill their number with a constant, so a hash of the body goes with it.
var x12Unique = strings.Fields("110 210 310 180 275 812 820 834 835 837 861 867 875 880 943 944 945")

// readUnique reads the segments between ST and SE, and returns the rest. It gives d the
// set's number and, as its version, a hash that does not depend on the separators.
func (h *isa) readUnique(data []byte, table *translation, d *businessDocument) []byte {
	hash, at := sha256.New(), documentTypes[d.kind].x12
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
			d.number = h.field(head(segment, maxDocumentHeader), at.number)
		}
		form = append(appendX12Segment(form[:0], segment, h.binaryEnd(data), h, table), formTerminator)
		_, _ = hash.Write(form) // a hash returns no error
		data = behind
	}
	d.number = "" // the set has no end
	return data
}
