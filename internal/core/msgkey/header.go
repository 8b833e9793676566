package msgkey

import (
	"bytes"
	"unicode"
	"unicode/utf8"
)

// HeaderName is the record header of the explicit key.
const HeaderName = "dedup-key"

// MaxExplicit is the most bytes an explicit key may have, blanks included.
const MaxExplicit = 4096

// Explicit is the key of a value that the sender named: in the header
// dedup-key, or in an API call. Outer SP, TAB, CR and LF do not count. A
// canonical value is taken as it is; anything else is opaque and becomes one
// encoded part under the scheme hdr. The code is HeaderEmptyKey,
// HeaderKeyTooLong or "".
func Explicit(value []byte) (string, Code) { return CurrentVersion().Explicit(value) }

// Explicit is like the function Explicit, but knows only the schemes of version v.
func (v Version) Explicit(value []byte) (string, Code) {
	full, code := v.FullExplicit(value)
	return limit(full), code
}

// FullExplicit is Explicit before Shorten.
func (v Version) FullExplicit(value []byte) (string, Code) {
	if len(value) > MaxExplicit {
		return "", HeaderKeyTooLong
	}
	value = trimBlanks(value)
	if len(value) == 0 {
		return "", HeaderEmptyKey
	}
	if v.canonical(value) {
		return string(value), ""
	}
	var stack [256]byte
	return string(appendPart(append(stack[:0], "hdr:"...), value)), ""
}

// fromHeader is the extractor "header".
func fromHeader(m *Message, _ payload, with *settings) (Found, Code, bool) {
	value, ok := m.header(HeaderName)
	if !ok {
		return Found{}, HeaderMissingKey, false
	}
	if isTrimmedNumber(value) {
		return Found{}, HeaderBinaryKey, true
	}
	full, code := with.Version.FullExplicit(value)
	if code != "" {
		return Found{}, code, true
	}
	if with.AnyRecordKey {
		found, code := m.explicitWithRecordKey(full, with)
		return found, code, true
	}
	return newFound(full), "", true
}

// isTrimmedNumber reports whether trimming would take a byte from a binary number. As 8 bytes,
// the numbers 9, 10, 13 and 32 would get one key. Longer values, such as UUIDs, still differ.
func isTrimmedNumber(value []byte) bool {
	const longestNumber = 8
	if len(value) > longestNumber {
		return false
	}

	trimmed := trimBlanks(value)
	if len(trimmed) == len(value) {
		return false
	}
	isBinary := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	return !utf8.Valid(trimmed) || bytes.ContainsFunc(trimmed, isBinary)
}

// Record headers that extractors read, beside HeaderName. Gateways call them as
// they like: topics.header_names renames them. The names of OFTP2 and SFTP
// follow no standard.
const (
	HeaderMessageID      = "message-id"
	HeaderAS2From        = "as2-from"
	HeaderContentType    = "content-type"
	HeaderIdempotencyKey = "idempotency-key"
	HeaderClientID       = "x-client-id"
	HeaderCEVersion      = "ce_specversion"
	HeaderCESource       = "ce_source"
	HeaderCEID           = "ce_id"
	HeaderOFTP2DSN       = "oftp2-dsn"
	HeaderOFTP2Date      = "oftp2-date"
	HeaderOFTP2Time      = "oftp2-time"
	HeaderOFTP2Orig      = "oftp2-orig"
	HeaderOFTP2Dest      = "oftp2-dest"
	HeaderOFTP2SFID      = "oftp2-sfid"
	HeaderSFTPAccount    = "sftp-account"
	HeaderSFTPFilename   = "sftp-filename"
)

// HeaderNames lists the headers that extractors read beside HeaderName, in
// lower case.
func HeaderNames() []string {
	return []string{
		HeaderMessageID, HeaderAS2From, HeaderContentType, HeaderIdempotencyKey, HeaderClientID,
		HeaderCEVersion, HeaderCESource, HeaderCEID,
		HeaderOFTP2DSN, HeaderOFTP2Date, HeaderOFTP2Time, HeaderOFTP2Orig, HeaderOFTP2Dest, HeaderOFTP2SFID,
		HeaderSFTPAccount, HeaderSFTPFilename,
	}
}

const outerBlanks = " \t\r\n"

func trimBlanks(value []byte) []byte {
	if len(value) > 0 && !blank(value[0]) && !blank(value[len(value)-1]) {
		return value // spares Trim's setup
	}
	return bytes.Trim(value, outerBlanks)
}

// headerText unfolds a header field's value (RFC 5322 §2.2.3) and trims it: a
// line break with the blanks after it is one space.
func headerText(value []byte) []byte {
	value = trimBlanks(value)
	var out []byte
	from := 0
	for i := 0; i < len(value); i++ {
		end := fold(value, i)
		if end == i {
			continue
		}
		out = append(append(out, value[from:i]...), ' ')
		from, i = end, end-1
	}
	if from == 0 {
		return value
	}
	return append(out, value[from:]...)
}

// fold is where the fold that begins at i ends, or i.
func fold(value []byte, i int) int {
	end := i
	if value[end] == '\r' {
		end++
	}
	if end+1 >= len(value) || value[end] != '\n' || value[end+1] != ' ' && value[end+1] != '\t' {
		return i
	}
	for end++; end < len(value) && (value[end] == ' ' || value[end] == '\t'); {
		end++
	}
	return end
}
