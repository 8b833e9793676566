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

// fromHL7 extracts hl7:{MSH-3}:{MSH-4}/{MSH-5}:{MSH-6}/{MSH-9}/{MSH-10} from an HL7 v2
// message, followed by the processing ID (MSH-11) if it is T or D.
func fromHL7(_ *Message, p payload, _ *settings) (Found, Code, bool) {
	header, code := hl7Header(p.data)
	if code != "" {
		return Found{}, code, true
	}
	var msh [13]string // by field number; MSH-1 is the separator itself
	copy(msh[1:], strings.SplitN(string(header), "|", len(msh)-1))
	for i := range msh {
		msh[i] = strings.TrimSpace(msh[i])
	}
	if msh[2] == "" || msh[10] == "" {
		return Found{}, HL7MissingControlID, true
	}
	component := msh[2][:1]
	kind := strings.SplitN(msh[9], component, 3)
	key := encode(HL7, msh[3:5], msh[5:7], kind[:min(len(kind), 2)], msh[10:11])
	suffix := ""
	if mode, _, _ := strings.Cut(msh[11], component); mode == "T" || mode == "D" {
		suffix = "/" + mode
	}
	return newInterchange([]byte(key), suffix, appendPart(nil, head([]byte(msh[7]), len("20060102")))), "", true
}

// hl7Header returns the only MSH segment. A batch with one message is accepted.
func hl7Header(data []byte) (header []byte, code Code) {
	for at := 0; ; at++ {
		i := bytes.Index(data[at:], []byte("MSH|"))
		if i < 0 {
			break
		}
		if at += i; at > 0 && strings.IndexByte("\r\n"+mllpStart+mllpEnd, data[at-1]) < 0 && !hasPrefix(data[at:], `MSH|^~\&`) {
			continue // the end of a field value
		}
		if header != nil {
			return nil, HL7MultipleMessages
		}
		header = data[at:]
	}
	end := bytes.IndexAny(head(header, maxValue), "\r\n")
	if end < 0 || hasPrefix(data, "FHS") && !bytes.Contains(header, []byte("FTS")) || hasPrefix(data, "BHS") && !bytes.Contains(header, []byte("BTS")) {
		return nil, HL7Truncated
	}
	return header[:end], ""
}
