package msgkey

import "bytes"

// x12Body appends the transaction sets of an interchange. It gives up where x12Form does.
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
	for content := false; ; {
		if segment, behind, ok := h.nextUserSegment(rest); ok { // a shortcut: nearly all are only translated
			form, rest, content = append(table.all(form, segment), formTerminator), behind, true
			check.segments++
			continue
		}
		rest = skipBlanks(rest)
		if len(rest) == 0 || rest[0] < ' ' && len(bytes.TrimLeft(rest, trailingBlanks)) == 0 {
			return form, check.finish(), content
		}
		raw := h.binaryEnd(rest)
		segment, behind := h.cut(rest)
		if hasPrefix(rest, "ISA") || raw > 0 && len(whole) != len(data) || behind == nil && !h.is(segment, "IEA") {
			return nil, nil, false
		}
		start := len(form)
		form = appendX12Segment(form, segment, raw, &h, &table)
		if behind != nil {
			check.segment(form[start:])
		}
		kept := x12Content(form[start:])
		content = content || len(kept) > 0 && !hasPrefix(kept, "GS\x1D")
		form, rest = closeSegment(form, start, kept), behind
	}
}

// readSeparators reads an ISA, padded or not, and enters its separators in the table.
func readSeparators(data []byte, table *translation) (h isa, body []byte, ok bool) {
	h, body, code := readISA(data)
	if code != "" {
		var component byte
		if h, body, component, ok = splitISA(data); !ok || h.check(component) != "" || alphanumeric(component) || alphanumeric(h.element) {
			return isa{}, nil, false
		}
		table[component], table[h.element] = formComponent, formElement
		return h, body, true
	}
	if c := data[isaRepetition]; string(data[isaVersion:isaVersion+5]) >= firstRepeating && !alphanumeric(c) && c != ' ' {
		table[c] = formRepetition
	}
	if c := data[isaComponent]; !alphanumeric(c) {
		table[c] = formComponent
	}
	table[h.element] = formElement
	return h, body, true
}

// appendX12Segment translates a segment. In BIN and BDS, what stands between the length
// and raw is data, whatever it looks like.
func appendX12Segment(form, segment []byte, raw int, h *isa, table *translation) []byte {
	if raw == 0 {
		return table.all(form, segment)
	}
	elements := binElements
	if h.is(segment, "BDS") {
		elements = bdsElements
	}
	start, _ := elementBounds(segment[:raw], h.element, elements)
	return table.all(asData.all(table.all(form, segment[:start]), segment[start:raw]), segment[raw:])
}
