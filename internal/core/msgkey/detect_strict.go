package msgkey

import (
	"bytes"

	"dedupledger/internal/core/edi"
)

// wideFrame is the length of Apicurio's prefix: a zero byte and an ID of eight bytes.
const wideFrame = 9

// detect3 extends detect for version 3. It recognizes more frames and separators, and
// does not take a table's first heading for an EDI tag.
func detect3(value []byte) payload {
	hasWideFrame := len(value) > wideFrame && hasPrefix(value, "\x00\x00\x00\x00\x00") && !isFramedJSON(value)
	if hasWideFrame && startsJSON(value[wideFrame:], true) {
		return clean(value[wideFrame:])
	}
	p := detect(value)
	switch {
	case hasWideFrame && len(value)-len(p.data) < wideFrame && p.isAccidental(): // a byte of the ID looked like a format
		return payload{data: value}
	case p.utf16:
		return p
	case p.isHeading():
		p = skipMailboxLines(p.data)
		if p.isHeading() {
			return payload{data: value}
		}
		return p
	case p.format != Unknown && p.format != FormatMIME:
		return p
	}
	if unframed, mllp := bytes.CutPrefix(p.data, []byte(mllpStart)); hasHL7Separators(unframed) {
		return payload{data: unframed, format: FormatHL7, mllp: mllp}
	}
	if p.format == Unknown {
		for rest := range edi.AfterMailboxLines(p.data) {
			if hasPrefix(rest, "STX=ANA") {
				return payload{data: rest, format: FormatTradacoms}
			}
		}
	}
	return p
}

// isHeading reports whether the payload only starts like its format, as ISA,Name does. It
// is false for a truncated header, which must be refused and not passed to another extractor.
func (p *payload) isHeading() bool {
	switch p.format {
	case FormatEDIFACT:
		return !opensEDIFACT(p.data)
	case FormatX12:
		return !opensX12(p.data)
	case FormatHL7:
		if len(p.data) <= len("MSH|") {
			return false
		}
		next := p.data[len("MSH|")]
		return alphanumeric(next) || next == '"'
	case formatIDoc:
		after := p.data[len(idocControl):]
		return len(after) > 0 && after[0] != ' ' && !hasPrefix(after, "_U")
	default:
		return false
	}
}

// opensEDIFACT reports whether data that starts with an EDIFACT tag goes on like an interchange, even a damaged one.
func opensEDIFACT(data []byte) bool {
	if hasPrefix(data, "UNB+") || edi.StartsWithUNA(data) {
		return true
	}
	start := head(data, 3*edi.UNALength)
	if _, level, found := bytes.Cut(start, []byte("UNO")); found && len(level) > 0 && isUpper(level[0]) {
		return true // a syntax identifier, after damaged or undeclared separators
	}
	if hasPrefix(data, "UNA") {
		separators := head(data[len("UNA"):], edi.UNALength-len("UNA"))
		return !bytes.ContainsFunc(separators, isAlphanumeric) || bytes.Contains(start, []byte("UNB+"))
	}
	after := bytes.TrimLeft(data[len("UNB"):], "\r\n")
	return len(after) == 0 || after[0] == '+' || after[0] == edi.LevelB().Element
}

// opensX12 is opensEDIFACT for data that starts with ISA.
func opensX12(data []byte) bool {
	const secondQualifier = 18 // where ISA03 begins
	if hasPrefix(data, "ISA*") {
		return true // no table has this separator
	}
	start := head(bytes.TrimRight(data, trailingBlanks), secondQualifier)
	if len(start) <= len("ISA*") {
		return true
	}
	qualifier, _, closed := bytes.Cut(start[len("ISA*"):], start[isaElement:isaElement+1])
	mayHaveTwoDigits := len(qualifier) == 2 || !closed // as ISA01 has
	if mayHaveTwoDigits && digits(trimmed(qualifier)) && !bytes.ContainsAny(start, "\r\n") {
		return true
	}
	_, _, code := openISA(head(data, maxMailboxBytes), true)
	return code == ""
}

func isAlphanumeric(r rune) bool { return r < 0x80 && alphanumeric(byte(r)) } //nolint:gosec // G115: r is ASCII

// hasHL7Separators recognizes a header segment by its five or six distinct separators, as
// in MSH^~|\&^.
func hasHL7Separators(data []byte) bool {
	isHeader := hasPrefix(data, "MSH") || hasPrefix(data, "FHS") || hasPrefix(data, "BHS")
	if !isHeader || len(data) < len("MSH|^~\\&") {
		return false
	}
	separators := data[len("MSH"):len("MSH|^~\\&")]
	for i, c := range separators {
		if c <= ' ' || c > '~' || alphanumeric(c) || bytes.IndexByte(separators[:i], c) >= 0 {
			return false
		}
	}
	return true
}

// isAccidental reports whether a payload has no more of its format than the first byte.
func (p *payload) isAccidental() bool {
	switch p.format {
	case FormatMIME:
		return true
	case FormatXML:
		return p.root == nil
	case FormatJSON:
		return !validJSON(p.data)
	default:
		return false
	}
}
