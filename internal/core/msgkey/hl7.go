package msgkey

import (
	"bytes"
	"strings"
)

// MLLP puts these bytes around a message.
const (
	mllpStart = "\x0B"
	mllpEnd   = "\x1C"
)

const (
	hl7Encoding = `^~\&` // the usual MSH-2: component, repetition, escape, subcomponent
	hl7Null     = `""`
)

// fromHL7 extracts hl7:{MSH-3}:{MSH-4}/{MSH-5}:{MSH-6}/{MSH-9}/{MSH-10} from an HL7 v2
// message, followed by the processing ID (MSH-11) unless it is production. Those are the sending
// and the receiving application with their facilities, the message type and the control ID.
func fromHL7(_ *Message, p payload, with *settings) (Found, Code, bool) {
	header, code := hl7Header(&p, with)
	if code != "" {
		return Found{}, code, true
	}
	var msh [13]string // by field number; MSH-1 is the separator itself
	copy(msh[1:], strings.SplitN(string(header), string(header[3:4]), len(msh)-1))
	for i := range msh {
		msh[i] = strings.TrimSpace(msh[i])
	}
	if with.v3() && msh[2] != "" {
		normalizeMSH(msh[:12], header[3] == '|')
	}
	separators, controlID := msh[2], msh[10]
	meansNothing := with.v3() && isPlaceholderNumber(controlID)
	if separators == "" || controlID == "" || meansNothing {
		return Found{}, HL7MissingControlID, true
	}
	component := separators[:1]
	kind := strings.SplitN(msh[9], component, 3)
	key := appendKey(make([]byte, 0, MaxKey), HL7, msh[3:5], msh[5:7], kind[:min(len(kind), 2)], msh[10:11])
	mode, _, _ := strings.Cut(msh[11], component)
	return newInterchange(key, hl7Test(mode, with), appendPart(nil, head([]byte(msh[7]), len("20060102")))), "", true
}

// hl7Test returns the field for a processing ID (table 0103).
func hl7Test(mode string, with *settings) string {
	if with.v3() {
		mode = strings.ToUpper(mode)
	}
	switch mode {
	case "T", "D": // training, debugging
		return "/" + mode
	case "N", "V": // non-production testing, validation
		if with.v3() {
			return "/" + mode
		}
	}
	return ""
}

// normalizeMSH gives equal fields one spelling: the usual separators, no nulls, and no
// empty components at the end.
func normalizeMSH(msh []string, usualBar bool) {
	own := msh[2]
	if own[0] == '^' && usualBar { // also ^~\\& and other misspellings of the usual ones
		own = hl7Encoding
	}
	usual := func(r rune) rune {
		if i := strings.IndexRune(own, r); i >= 0 && i < len(hl7Encoding) {
			return rune(hl7Encoding[i])
		}
		return r
	}
	msh[2] = hl7Encoding
	for i := 3; i < len(msh); i++ {
		if own != hl7Encoding {
			msh[i] = mapASCII(msh[i], usual)
		}
		for before := ""; before != msh[i]; {
			before = msh[i]
			msh[i] = strings.TrimSuffix(strings.TrimRight(before, "^~& "), hl7Null)
		}
	}
}

// mapASCII is strings.Map for text that need not be UTF-8.
func mapASCII(text string, to func(rune) rune) string {
	b := []byte(text)
	for i, c := range b {
		if c < 0x80 {
			b[i] = byte(to(rune(c))) //nolint:gosec // G115: ASCII maps to ASCII
		}
	}
	return string(b)
}

// hl7Header returns the only MSH segment. A batch with one message is accepted.
func hl7Header(p *payload, with *settings) (header []byte, code Code) {
	data := p.data
	tag := append([]byte("MSH"), data[3])
	for at := 0; ; at++ {
		i := bytes.Index(data[at:], []byte("MSH"))
		if i < 0 {
			break
		}
		at += i
		// MSH is part of a field value, unless it starts a line or separators follow it.
		startsLine := at == 0 || strings.IndexByte("\r\n"+mllpStart+mllpEnd, data[at-1]) >= 0
		hasSeparators := hasPrefix(data[at:], "MSH|"+hl7Encoding) || (with.v3() && hasHL7Separators(data[at:]))
		isHeader := hasSeparators || (startsLine && bytes.HasPrefix(data[at:], tag))
		if !isHeader {
			continue
		}
		if header != nil {
			return nil, HL7MultipleMessages
		}
		header = data[at:]
	}
	end := bytes.IndexAny(head(header, maxValue), "\r\n")
	if end < 0 || !hl7Closed(p, header, with) {
		return nil, HL7Truncated
	}
	return header[:end], ""
}

// hl7Closed reports whether the frame and the batch around a message have their ends.
func hl7Closed(p *payload, message []byte, with *settings) bool {
	trailer := ""
	switch {
	case hasPrefix(p.data, "FHS"):
		trailer = "FTS"
	case hasPrefix(p.data, "BHS"):
		trailer = "BTS"
	}
	switch {
	case !with.v3():
		return bytes.Contains(message, []byte(trailer))
	case with.Lenient:
		return true
	case p.mllp && !bytes.HasSuffix(bytes.TrimRight(message, trailingBlanks), []byte(mllpEnd)):
		return false
	case trailer == "":
		return true
	}
	last := bytes.TrimRight(message, trailingBlanks+mllpEnd)
	return hasPrefix(last[bytes.LastIndexAny(last, "\r\n"+mllpEnd)+1:], trailer)
}
