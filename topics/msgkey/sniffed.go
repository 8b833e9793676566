package msgkey

// Sniffed lists the extractors that auto chooses from.
func Sniffed() []string {
	var names []string
	for _, x := range extractors {
		if x.format != Unknown {
			names = append(names, x.name)
		}
	}
	return names
}

// sniffedExtractors returns auto's extractors in a version.
func sniffedExtractors(v Version) (sniffed []extractor) {
	for _, x := range extractors {
		switch {
		case x.since > v:
		case x.format != Unknown:
			sniffed = append(sniffed, x)
		case x.name == AS4:
			x.utf16, x.format, x.also = XMLEncoding, FormatXML, FormatMIME
			sniffed = append(sniffed, x)
		}
	}
	return sniffed
}

// fromSniffed is the extractor "auto": a chain of the extractors of the detected format.
func fromSniffed(m *Message, p payload, with *settings) (Found, Code, bool) {
	if code := with.unreadable(p.format, m.Value); code != "" {
		return Found{}, code, code != KeyNotFound
	}
	reason := KeyNotFound
	for i := range with.sniffed {
		x := &with.sniffed[i]
		if !x.reads(p.format) {
			continue
		}
		f, code, found := x.extract(m, p, with)
		if code == "" || found && with.endsChain(code, &p) {
			return f, code, true
		}
		if found && reason == KeyNotFound {
			reason = code
		}
	}
	return Found{}, reason, reason != KeyNotFound
}

// unreadable returns the reason code of a format that has no extractor, or "".
func (s *settings) unreadable(f Format, value []byte) Code {
	switch {
	case f == Empty:
		return EmptyPayload
	case f == Unknown && s.v2():
		return containerCode(value)
	case f == Unknown:
		return KeyNotFound
	case s.v2():
	case f == FormatTradacoms:
		return TradacomsNotSupported
	case f == FormatHL7:
		return HL7NotSupported
	}
	return ""
}
