package msgkey

import (
	"bytes"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
)

const (
	maxTranscoded  = 64 << 20 // transcoding copies the payload
	maxDeclaration = 200
)

// fromUTF16 returns the payload in UTF-8, or p if it cannot be decoded.
func fromUTF16(value []byte, p payload) payload {
	order := unicode.LittleEndian
	if value[0] == 0 {
		order = unicode.BigEndian
	}
	// Without its odd byte, a truncated document is reported as truncated.
	text, ok := transcode(unicode.UTF16(order, unicode.UseBOM), value[:len(value)&^1])
	if !ok {
		return p
	}
	_, rest := declaredEncoding(skipBlanks(text))
	return clean(rest)
}

// fromCodePage converts XML whose declared encoding the walker cannot read. If that
// fails it returns p, for which the walker reports XMLEncoding.
func fromCodePage(p payload) payload {
	declared, rest := declaredEncoding(p.data)
	if _, native := charsetOf(declared); native || declared == nil {
		return p
	}
	name := strings.ToLower(string(declared))
	if strings.HasPrefix(name, "utf-16") {
		return clean(rest) // converted to UTF-8 without updating the declaration
	}
	codePage, err := ianaindex.IANA.Encoding(name)
	if err != nil || codePage == nil {
		if codePage, err = htmlindex.Get(name); err != nil { // knows aliases such as cp1250
			return p
		}
	}
	if text, ok := transcode(codePage, rest); ok {
		return clean(text)
	}
	return p
}

// transcode rejects undecodable bytes, because replacing them could merge two keys.
func transcode(from encoding.Encoding, data []byte) ([]byte, bool) {
	if len(data) > maxTranscoded {
		return nil, false
	}
	text, err := from.NewDecoder().Bytes(data)
	return text, err == nil && !bytes.Contains(text, []byte("\uFFFD"))
}

// declaredEncoding returns the encoding in an XML declaration and the data after the
// declaration. Without one it returns nil and data.
func declaredEncoding(data []byte) (name, rest []byte) {
	end := bytes.IndexByte(head(data, maxDeclaration), '>')
	if end < 0 || !hasPrefix(data, "<?xml") {
		return nil, data
	}
	_, name, _ = bytes.Cut(data[:end], []byte("encoding"))
	for i, c := range name {
		if c == '"' || c == '\'' {
			name, _, _ = bytes.Cut(name[i+1:], name[i:i+1])
			return name, data[end+1:]
		}
	}
	return nil, data
}
