package msgkey

import "bytes"

// This file cuts the text after an ISA into segments.

// isUserSegment reports whether data starts with a segment that is no envelope, no beginning of
// a document and no binary data. In doubt it says no.
func isUserSegment(data []byte) bool {
	if len(data) < 2 || data[0] <= ' ' || data[0] == 'B' {
		return false
	}
	switch string(data[:2]) {
	case "IS", "IE", "GS", "GE", "ST", "SE":
		return false
	}
	return true
}

// nextUserSegment splits off the first complete segment, if isUserSegment accepts it.
func (h *isa) nextUserSegment(data []byte) (segment, rest []byte, ok bool) {
	data = skipBlanks(data)
	if len(h.terminator) > 1 || !isUserSegment(data) {
		return nil, nil, false
	}
	end := bytes.IndexByte(data, h.terminator[0])
	if end <= 0 {
		return nil, nil, false
	}
	return data[:end], data[end+1:], true
}

// skipUserSegments is a shortcut for the loops that look only at envelopes.
func (h *isa) skipUserSegments(data []byte) []byte {
	for {
		_, rest, ok := h.nextUserSegment(data)
		if !ok {
			return data
		}
		data = rest
	}
}

// is reports whether the segment has this id.
func (h *isa) is(segment []byte, id string) bool {
	return len(segment) > len(id) && string(segment[:len(id)]) == id && segment[len(id)] == h.element
}

// cut splits off the first segment. after is nil if it has no terminator.
func (h *isa) cut(data []byte) (segment, after []byte) {
	from := h.binaryEnd(data)
	i := bytes.Index(data[from:], h.terminator)
	if i < 0 {
		return data, nil
	}
	i += from
	return data[:i], data[i+len(h.terminator):]
}

// binaryEnd is where the raw bytes of a BIN*n* or BDS*x*n* segment end, or 0.
// They are skipped by length, else binary data could fake an IEA or ISA. A
// length beyond the data leaves nothing: the file is truncated.
func (h *isa) binaryEnd(data []byte) int {
	var at int
	switch {
	case h.is(data, "BIN"):
		at = len("BIN*")
	case h.is(data, "BDS"):
		at = len("BDS*")
		i := bytes.IndexByte(data[at:], h.element)
		if i < 0 || bytes.Contains(data[at:at+i], h.terminator) {
			return 0
		}
		at += i + 1
	default:
		return 0
	}
	n, digits := 0, 0
	for ; at+digits < len(data) && data[at+digits] >= '0' && data[at+digits] <= '9'; digits++ {
		n = min(n*10+int(data[at+digits]-'0'), len(data))
	}
	at += digits
	if digits == 0 || at >= len(data) || data[at] != h.element {
		return 0
	}
	return min(at+1+n, len(data))
}
