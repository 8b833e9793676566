package container

import (
	"bytes"
	"slices"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/split"
	"dedupledger/internal/keys/xmlspan"
)

// documentFormats is never changed. Its options and names are valid.
var documentFormats, _ = msgkey.Options{Version: msgkey.Version6, InvoiceDate: msgkey.InvoiceYear}.NewChain(
	append(msgkey.DocumentFormats(), msgkey.IDoc, msgkey.Tradacoms, msgkey.VDA, msgkey.HL7)...)

// ReadDocument is IsDocument, and also says why the document has no key under the default options.
func ReadDocument(value []byte) (is bool, fault msgkey.Code) {
	m := &msgkey.Message{Value: value}
	switch _, code := documentFormats.Extract(m); {
	case code == msgkey.KeyNotFound, code == msgkey.EmptyPayload:
		return false, ""
	case code != "" && msgkey.Sniff(value) == msgkey.FormatXML && !m.HasDocumentRoot(): // such as HTML
		return false, ""
	default:
		return true, code
	}
}

// isBareXML tells without parsing that a value is no envelope, lot or packet of IDocs.
func (r Reader) isBareXML(value []byte) bool {
	const look = 2 << 10
	root, isXML := xmlspan.Root(value)
	if !isXML || root.Is("StandardBusinessDocument") || root.Is("Envelope") {
		return false
	}
	if r.Version() >= msgkey.Version7 && (split.MayBeLot(value, root) || mentionsAppHdr(value, root)) {
		return false
	}
	return !bytes.Contains(value[root.Inner:min(len(value), root.Inner+look)], []byte("_DC40"))
}

// IsArchive reports whether a value starts like an archive that the reader opens.
func (r Reader) IsArchive(value []byte) bool {
	return IsZIP(value) || r.Version() >= msgkey.Version7 && (isMarkedZIP(value) || isTar(value))
}

// readBatch finds the documents in a file that has no wrapper.
func (r Reader) readBatch(file []byte, lenient bool) *split.Batch {
	if r.Version() >= msgkey.Version7 {
		return split.ReadWithLots(file, lenient)
	}
	return split.ReadAny(file, lenient)
}

// closedFormats are the formats that may hold a document, and that are not opened.
var closedFormats = []struct {
	at    int
	magic string
	code  msgkey.Code
}{
	{0, "7z\xBC\xAF\x27\x1C", msgkey.PayloadArchive},
	{0, "Rar!\x1A\x07", msgkey.PayloadArchive},
	{0, "\xFD7zXZ\x00", msgkey.PayloadArchive},
	{0, "LZIP\x01", msgkey.PayloadArchive},
	{0, "!<arch>\n", msgkey.PayloadArchive},
	{257, "ustar\x00", msgkey.PayloadArchive},            // POSIX tar, before key version 7
	{257, "ustar  \x00", msgkey.PayloadArchive},          // GNU tar, likewise
	{4, "1AY&SY", msgkey.PayloadArchive},                 // bzip2
	{0, "\x28\xB5\x2F\xFD", msgkey.PayloadArchive},       // Zstandard
	{0, "\x04\x22\x4D\x18", msgkey.PayloadArchive},       // LZ4
	{0, "\x5D\x00\x00", msgkey.PayloadArchive},           // LZMA
	{0, "\xFF\x06\x00\x00sNaPpY", msgkey.PayloadArchive}, // Snappy
	{0, "\x1F\x9D", msgkey.PayloadArchive},               // compress
	{0, "\x78\x01", msgkey.PayloadArchive},               // zlib, fastest
	{0, "\x78\x9C", msgkey.PayloadArchive},               // zlib, default
	{0, "\x78\xDA", msgkey.PayloadArchive},               // zlib, best
	{0, "MSCF\x00\x00\x00\x00", msgkey.PayloadArchive},   // Cabinet
	{0, "\x78\x9F\x3E\x22", msgkey.PayloadArchive},       // winmail.dat
	{0, "PK\x07\x08", msgkey.PayloadArchive},             // a ZIP of several volumes
	{0, "\x1F\x8B", msgkey.GzipBroken},
	{0, "-----BEGIN PGP SIGNED MESSAGE-----", msgkey.PayloadArchive},
	{0, "-----BEGIN PGP MESSAGE", msgkey.PayloadEncrypted},
	{0, "-----BEGIN AGE ENCRYPTED FILE-----", msgkey.PayloadEncrypted},
	{0, "age-encryption.org/", msgkey.PayloadEncrypted},
	{0, "Salted__", msgkey.PayloadEncrypted},   // openssl enc
	{0, "U2FsdGVkX1", msgkey.PayloadEncrypted}, // the same in base64
}

// closedCode says why a file that is no known wrapper may hide a document, or returns "".
func closedCode(value []byte) msgkey.Code {
	text := withoutLead(value)
	for i := range closedFormats {
		f := &closedFormats[i]
		if len(text) > f.at && text[f.at] == f.magic[0] && hasPrefix(text[f.at:], f.magic) {
			return f.code
		}
	}

	switch {
	case isOpenPGP(value), hasPrefix(text, "<") && hasEncryptedXML(text):
		return msgkey.PayloadEncrypted
	case isOutlookMail(value):
		return msgkey.PayloadArchive
	}
	return ""
}

func hasEncryptedXML(text []byte) bool {
	return bytes.Contains(text, []byte("EncryptedData")) && bytes.Contains(text, []byte("http://www.w3.org/2001/04/xmlenc#"))
}

// isOutlookMail tells a .msg from an old Office file by the names of its streams, which are in UTF-16.
func isOutlookMail(value []byte) bool {
	return hasPrefix(value, "\xD0\xCF\x11\xE0") && bytes.Contains(value, []byte("_\x00_\x00s\x00u\x00b\x00s\x00t\x00g\x00"))
}

// isOpenPGP recognizes the first packet of a binary message by its type and first byte (RFC 9580).
func isOpenPGP(value []byte) bool {
	const publicKeySession, passwordSession, onePassSignature, compressed, marker = 1, 3, 4, 8, 10
	if len(value) < 8 || value[0]&0x80 == 0 {
		return false
	}

	packet := value[0] & 0x3F
	lengthBytes := 1
	switch {
	case value[0]&0x40 == 0: // the legacy header
		packet >>= 2
		lengthBytes = [...]int{1, 2, 4, 0}[value[0]&3]
	case value[1] == 255:
		lengthBytes = 5
	case value[1] >= 192 && value[1] < 224:
		lengthBytes = 2
	}

	switch body := value[1+lengthBytes:]; packet {
	case publicKeySession, passwordSession, onePassSignature:
		return slices.Contains([]byte{3, 4, 5, 6}, body[0]) // the version
	case compressed:
		return body[0] <= 3 // the algorithm
	case marker:
		return hasPrefix(body, "PGP")
	}
	return false
}
