package msgkey

import "bytes"

// x12Body appends what the hash mode body hashes: the transaction sets of an interchange, without the
// envelope's control numbers and times. It returns false where x12Form does, and if they are empty.
func x12Body(form, data []byte) ([]byte, remarks, bool) {
	whole := unwrap(data)
	table := asData
	h, rest, ok := readSeparators(whole, &table)
	if !ok {
		return nil, nil, false
	}
	var check x12Check
	check.isa(whole[:len(whole)-len(rest)], &h)
	if h.usage != 'P' {
		form = append(appendData(form, h.usage), formTerminator)
	}
	wrapped := len(whole) != len(data)
	for content := false; ; {
		if segment, after, ok := h.nextUserSegment(rest); ok { // a shortcut: nearly all are only translated
			form, rest, content = append(table.all(form, segment), formTerminator), after, true
			check.segments++
			continue
		}
		rest = skipBlanks(rest)
		onlyPadding := len(rest) == 0 || (rest[0] < ' ' && len(bytes.TrimLeft(rest, trailingBlanks)) == 0)
		if onlyPadding {
			return form, check.finish(), content
		}
		binaryEnd := h.binaryEnd(rest)
		segment, after := h.cut(rest)
		binaryMayBeDamaged := binaryEnd > 0 && wrapped
		unterminated := after == nil && !h.is(segment, "IEA")
		if hasPrefix(rest, "ISA") || binaryMayBeDamaged || unterminated {
			return nil, nil, false
		}
		start := len(form)
		form = appendX12Segment(form, segment, binaryEnd, &h, &table)
		if after != nil {
			check.segment(form[start:])
		}
		kept := x12Content(form[start:])
		if len(kept) > 0 && !hasPrefix(kept, "GS\x1D") {
			content = true
		}
		form, rest = closeSegment(form, start, kept), after
	}
}

// readSeparators reads an ISA, padded or not, and enters its separators in the table.
func readSeparators(data []byte, table *translation) (h isa, body []byte, ok bool) {
	h, body, code := readISA(data)
	if code != "" {
		var component byte
		h, body, component, ok = splitISA(data)
		if !ok || h.check(component) != "" || alphanumeric(component) || alphanumeric(h.element) {
			return isa{}, nil, false
		}
		table[component], table[h.element] = formComponent, formElement
		return h, body, true
	}
	hasRepetitions := string(data[isaVersion:isaVersion+len(firstRepeating)]) >= firstRepeating
	if c := data[isaRepetition]; hasRepetitions && !alphanumeric(c) && c != ' ' {
		table[c] = formRepetition
	}
	if c := data[isaComponent]; !alphanumeric(c) {
		table[c] = formComponent
	}
	table[h.element] = formElement
	return h, body, true
}

// appendX12Segment translates a segment. In BIN and BDS, the bytes between the length
// and binaryEnd are data, even if they look like separators.
func appendX12Segment(form, segment []byte, binaryEnd int, h *isa, table *translation) []byte {
	if binaryEnd == 0 {
		return table.all(form, segment)
	}
	elements := binElements
	if h.is(segment, "BDS") {
		elements = bdsElements
	}
	start, _ := elementBounds(segment[:binaryEnd], h.element, elements)
	form = table.all(form, segment[:start])
	form = asData.all(form, segment[start:binaryEnd])
	return table.all(form, segment[binaryEnd:])
}
