package msgkey

import (
	"bytes"
	"encoding/json"
)

const (
	maxMailboxLines = 3
	maxMailboxBytes = 1024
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
		if len(p.data) <= 3 || !alphanumeric(p.data[3]) && p.data[3] != ' ' || startsWithUNA(p.data) {
			return p
		}
		// Otherwise it is a word, such as ISABEL.
	case p.format != Unknown:
		return p
	}
	return detectText(p.data)
}

func isFramedJSON(value []byte) bool {
	doc := skipBlanks(value[registryFrame:])
	return value[1] == 0 && hasPrefix(doc, `{"`) || (hasPrefix(doc, "{") || hasPrefix(doc, "[")) && json.Valid(doc)
}

func hasFrame(value []byte) bool { return len(value) > registryFrame && hasPrefix(value, "\x00\x00") }

// isFramedBinary reports whether p looks like MIME, XML or JSON only because of its schema ID.
func isFramedBinary(value []byte, p *payload) bool {
	return hasFrame(value) && len(value)-len(p.data) < registryFrame &&
		(p.format == FormatMIME || p.format == FormatXML && p.root == nil || p.format == FormatJSON && !json.Valid(p.data))
}

func detectText(data []byte) payload {
	switch unframed := bytes.TrimPrefix(data, []byte(mllpStart)); {
	case hasPrefix(unframed, "MSH|"), hasPrefix(unframed, "FHS|^"), hasPrefix(unframed, "BHS|^"):
		return payload{data: unframed, format: FormatHL7}
	case hasPrefix(data, idocControl):
		return payload{data: data, format: formatIDoc}
	case isVDA(data):
		return payload{data: data, format: formatVDA}
	}
	return skipMailboxLines(data)
}

// skipMailboxLines finds an interchange after the lines that some networks prepend.
func skipMailboxLines(data []byte) payload {
	rest := data
	for range maxMailboxLines {
		end := bytes.IndexAny(head(rest, maxMailboxBytes), "\r\n")
		if end < 0 || hasPrefix(rest, "--") { // a MIME part is not the whole payload
			break
		}
		rest = skipBlanks(rest[end:])
		switch {
		case hasPrefix(rest, "UNB+"), startsWithUNA(rest):
			return payload{data: rest, format: FormatEDIFACT}
		case hasPrefix(rest, "ISA") && len(rest) > 6 && !alphanumeric(rest[3]) && rest[4] == '0' && rest[3] == rest[6]:
			return payload{data: rest, format: FormatX12}
		}
	}
	return payload{data: data}
}

func startsWithUNA(data []byte) bool {
	return hasPrefix(data, "UNA") && len(data) > unaLength && hasPrefix(skipBlanks(data[unaLength:]), "UNB")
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
