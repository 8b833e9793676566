package msgkey

import (
	"bytes"

	"dedupledger/internal/core/edi"
)

const (
	maxMailboxBytes = edi.MaxMailboxBytes
	// registryFrame is the length of a Schema Registry prefix: a zero byte and the schema ID.
	registryFrame = 5
)

// detect extends clean for version 2. It decodes other character sets, removes framing
// and recognizes more formats.
func detect(value []byte) payload {
	p := clean(value)
	switch {
	case len(value) > registryFrame && value[0] == 0 && isFramedJSON(value):
		return clean(value[registryFrame:])
	case isFramedBinary(value, &p):
		return payload{data: value}
	case p.utf16:
		p = fromUTF16(value, p)
	case p.format == FormatXML:
		return fromCodePage(p)
	}
	switch {
	case p.utf16:
		return p
	case p.format == FormatEDIFACT || p.format == FormatX12:
		tagEnds := len(p.data) <= 3 || (!alphanumeric(p.data[3]) && p.data[3] != ' ')
		if tagEnds || edi.StartsWithUNA(p.data) {
			return p
		}
		// Otherwise it is a word, such as ISABEL.
	case p.format != Unknown:
		return p
	}
	return detectText(p.data)
}

func isFramedJSON(value []byte) bool { return startsJSON(value[registryFrame:], value[1] == 0) }

// startsJSON recognizes JSON after a frame. If the frame is certain, it may be truncated.
func startsJSON(doc []byte, certain bool) bool {
	doc = skipBlanks(doc)
	if certain && hasPrefix(doc, `{"`) {
		return true
	}
	opens := hasPrefix(doc, "{") || hasPrefix(doc, "[")
	return opens && validJSON(doc)
}

func hasFrame(value []byte) bool { return len(value) > registryFrame && hasPrefix(value, "\x00\x00") }

// isFramedBinary reports whether p looks like MIME, XML or JSON only because of its schema ID.
func isFramedBinary(value []byte, p *payload) bool {
	return hasFrame(value) && len(value)-len(p.data) < registryFrame && p.isAccidental()
}

func detectText(data []byte) payload {
	switch unframed, mllp := bytes.CutPrefix(data, []byte(mllpStart)); {
	case hasPrefix(unframed, "MSH|"), hasPrefix(unframed, "FHS|^"), hasPrefix(unframed, "BHS|^"):
		return payload{data: unframed, format: FormatHL7, mllp: mllp}
	case hasPrefix(data, idocControl):
		return payload{data: data, format: formatIDoc}
	case isVDA(data):
		return payload{data: data, format: formatVDA}
	}
	return skipMailboxLines(data)
}

// skipMailboxLines finds an interchange after the lines that some networks prepend.
func skipMailboxLines(data []byte) payload {
	for rest := range edi.AfterMailboxLines(data) {
		switch {
		case hasPrefix(rest, "UNB+"), edi.StartsWithUNA(rest):
			return payload{data: rest, format: FormatEDIFACT}
		case startsWithISA(rest):
			return payload{data: rest, format: FormatX12}
		}
	}
	return payload{data: data}
}

// startsWithISA matches ISA*0?* with any separator.
func startsWithISA(data []byte) bool {
	if !hasPrefix(data, "ISA") || len(data) < len("ISA*00*") {
		return false
	}
	separator := data[isaElement]
	return !alphanumeric(separator) && data[len("ISA*")] == '0' && data[len("ISA*00")] == separator
}

// containerCode names a binary container, or returns KeyNotFound.
func containerCode(value []byte) Code {
	switch {
	case hasPrefix(value, "\x1f\x8b"):
		return PayloadGzip
	case hasPrefix(value, "PK\x03\x04"):
		return PayloadZip
	case hasPrefix(value, "Obj\x01"), hasPrefix(value, "\xC3\x01"), hasFrame(value):
		return PayloadAvro
	}
	return KeyNotFound
}

func hasPrefix(data []byte, prefix string) bool {
	return len(data) >= len(prefix) && string(data[:len(prefix)]) == prefix
}

func head(data []byte, n int) []byte { return data[:min(len(data), n)] }

// Format is what a payload looks like from its first bytes.
type Format string

// The formats. Unknown is none of them.
const (
	Unknown            Format = ""
	Empty              Format = "empty" // null, or nothing but blanks
	FormatEDIFACT      Format = "edifact"
	FormatX12          Format = "x12"
	FormatXML          Format = "xml"
	FormatJSON         Format = "json"
	FormatMIME         Format = "mime"
	FormatTradacoms    Format = "tradacoms"
	FormatHL7          Format = "hl7"
	formatIDoc         Format = "idoc"
	formatVDA          Format = "vda"
	maxMIMEHeader             = 64 << 10 // how far a blank line is looked for
	leadingBlanks             = " \t\r\n\x00"
	utf16Look                 = 64 // code units looked at after a UTF-16 byte order mark
	utf8ByteOrderMark         = "\xEF\xBB\xBF"
	utf16BigEndianMark        = "\xFE\xFF"
	utf16LittleEndianM        = "\xFF\xFE"
)

// payload is a value after the clean-up.
type payload struct {
	data   []byte // without byte order mark and leading blanks; of UTF-16 as received
	format Format
	root   []byte // local name of XML's root element, if it can be told at a glance
	utf16  bool   // is UTF-16: its format is known, its key is not read
	mllp   bool   // HL7 after the start of an MLLP frame

	nonFinite bool // JSON may hold NaN and Infinity
}

// Sniff detects the format of a value. EDIFACT covers its interactive form (UIB).
func Sniff(value []byte) Format { return clean(value).format }

// clean strips one UTF-8 byte order mark and leading blanks, then sniffs.
func clean(value []byte) payload {
	if narrowed, ok := narrow(value); ok {
		return payload{data: value, format: sniff(narrowed), utf16: true}
	}
	data := bytes.TrimPrefix(value, []byte(utf8ByteOrderMark))
	if len(data) > 0 && data[0] <= ' ' {
		data = bytes.TrimLeft(data, leadingBlanks)
	}
	// UTF-16 without a mark, in either order, as its leading NUL is gone.
	wide := bytes.HasPrefix(data, []byte("<\x00"))
	p := payload{data: data, format: sniff(data), utf16: wide}
	if p.format == FormatXML {
		p.root = rootName(data)
	}
	return p
}

func sniff(data []byte) Format {
	if len(data) == 0 {
		return Empty
	}
	switch data[0] {
	case '<':
		return FormatXML
	case '{', '[':
		return FormatJSON
	}
	switch string(data[:min(3, len(data))]) {
	case "UNA", "UNB", "UIB":
		return FormatEDIFACT
	case "ISA":
		return FormatX12
	}
	switch string(data[:min(4, len(data))]) {
	case "STX=":
		return FormatTradacoms
	case "MSH|":
		return FormatHL7
	}
	if bytes.HasPrefix(data, []byte("--")) || headerLines(data) {
		return FormatMIME
	}
	return Unknown
}

// headerLines reports whether data begins with header fields and a blank line
// (RFC 5322 §2.2), as in a MIME entity.
func headerLines(data []byte) bool {
	data = data[:min(len(data), maxMIMEHeader)]
	for first := true; ; first = false {
		line, rest, ok := bytes.Cut(data, []byte("\n"))
		if !ok {
			return false
		}
		line = bytes.TrimSuffix(line, []byte("\r"))
		if len(line) == 0 {
			return !first
		}
		folded := line[0] == ' ' || line[0] == '\t'
		if folded && first {
			return false
		}
		if !folded && !fieldName(line) {
			return false
		}
		data = rest
	}
}

// fieldName reports whether a line starts with a header's name and its colon.
func fieldName(line []byte) bool {
	for i, c := range line {
		if c == ':' {
			return i > 0
		}
		if c <= ' ' || c >= 0x7F {
			return false
		}
	}
	return false
}

// narrow returns the first characters of UTF-16 text as bytes, enough to sniff
// it. What is no ASCII becomes 0xFF; ok is false without a UTF-16 mark.
func narrow(value []byte) (data []byte, ok bool) {
	big := bytes.HasPrefix(value, []byte(utf16BigEndianMark))
	if !big && !bytes.HasPrefix(value, []byte(utf16LittleEndianM)) {
		return nil, false
	}
	high, low := 1, 0
	if big {
		high, low = 0, 1
	}
	for i := 2; i+1 < len(value) && len(data) < utf16Look; i += 2 {
		c := value[i+low]
		if value[i+high] != 0 {
			c = 0xFF
		}
		if len(data) > 0 || bytes.IndexByte([]byte(leadingBlanks), c) < 0 {
			data = append(data, c)
		}
	}
	return data, true
}

// Sniffed lists the extractors that auto chooses from.
func Sniffed() []string {
	var names []string
	for _, x := range extractors {
		if x.format != Unknown && !x.onlyNamed {
			names = append(names, x.name)
		}
	}
	return names
}

// sniffedExtractors returns auto's extractors in a version.
func sniffedExtractors(v Version) (sniffed []*extractor) {
	for i := range extractors {
		switch x := &extractors[i]; {
		case x.since > v, x.onlyNamed:
		case x.format != Unknown:
			sniffed = append(sniffed, x)
		case x.name == AS4:
			as4 := *x
			as4.utf16 = XMLEncoding
			as4.format = FormatXML
			as4.also = FormatMIME
			sniffed = append(sniffed, &as4)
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
	for _, x := range with.sniffed {
		if !x.reads(p.format) {
			continue
		}
		f, code, found := x.extract(m, p, with)
		if code == "" || (found && with.endsChain(code, &p)) {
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
	case s.v2(): // it reads the formats below
	case f == FormatTradacoms:
		return TradacomsNotSupported
	case f == FormatHL7:
		return HL7NotSupported
	}
	return ""
}
