// Package anyfile hashes files of unknown formats, and refuses those that are visibly damaged.
// The hash is a key from key version 6 on, so it must never change.
package anyfile

import (
	"bytes"
	"crypto/sha256"
	"hash"
	"slices"

	"dedupledger/internal/core/msgkey"
)

// HashMode is the stored name of Sum.
const HashMode = "file/1"

// HasKey is the code for a file of a known format, which has a key of its own.
const HasKey msgkey.Code = "file.has_key"

// Both are immutable, and their names are valid.
var (
	knownFormats, _ = msgkey.Options{Version: msgkey.Version6}.NewChain(msgkey.Auto)
	bodyHash, _     = msgkey.NewMode(msgkey.HashBody)
)

// Sum hashes the files that a record holds inside its wrappers. With a code, they must not pass as
// unknown files: the repaired copy would follow under another key.
func Sum(files [][]byte) ([sha256.Size]byte, msgkey.Code) {
	switch len(files) {
	case 0:
		return [sha256.Size]byte{}, msgkey.EmptyPayload
	case 1:
		return sumOf(files[0])
	}

	all := []byte("files\x00")
	for _, file := range files {
		sum, code := sumOf(file)
		if code != "" && code != msgkey.EmptyPayload { // an empty file beside others is a marker
			return sum, code
		}
		all = append(all, sum[:]...)
	}
	return sha256.Sum256(all), ""
}

// EmptySum stands for the contents of an empty file, which Sum refuses.
func EmptySum() [sha256.Size]byte { return sumOfBytes(nil) }

func sumOf(file []byte) (sum [sha256.Size]byte, code msgkey.Code) {
	m := &msgkey.Message{Value: file}
	format := msgkey.Sniff(file)
	if code := knownFormatCode(m); code != "" {
		return sum, code
	}

	if format == msgkey.FormatXML || format == msgkey.FormatJSON {
		if _, sum, ok := bodyHash.Identified(m, &msgkey.Identity{}, ""); ok {
			return sum, ""
		}
	}
	if code := damageOf(file, format); code != "" {
		return sum, code
	}
	return sumOfBytes(file), ""
}

// knownFormatCode returns "" unless the file is meant to be of a format that has an extractor.
func knownFormatCode(m *msgkey.Message) msgkey.Code {
	found, code := knownFormats.Extract(m)
	switch {
	case found.Extractor == msgkey.SBDH, found.Extractor == msgkey.AS4, OnlyUnknown(code):
		return ""
	case code == "":
		return HasKey
	case code == msgkey.XMLNotWellFormed, code == msgkey.XMLDTDForbidden, code == msgkey.XMLEncoding:
		if !hasKnownRoot(m.Value) {
			return "" // damageOf decides
		}
	}
	return code
}

// OnlyUnknown reports whether an extractor's code says no more than that it has found no key.
func OnlyUnknown(code msgkey.Code) bool {
	return slices.Contains([]msgkey.Code{
		msgkey.KeyNotFound, msgkey.PayloadZip, msgkey.PDFNoInvoice, msgkey.IDocMissingNumber, msgkey.VDAMissingNumber,
		msgkey.AS4BadMultipart, msgkey.AS4NoSOAPPart, msgkey.AS4NotSOAP, msgkey.AS4NoMessaging, msgkey.AS4NoUserMessage,
	}, code)
}

// sumOfBytes leaves out what a transfer in text mode changes: the byte order mark and the kind of line end.
func sumOfBytes(file []byte) [sha256.Size]byte { return [sha256.Size]byte(hashOfBytes(file).Sum(nil)) }

func hashOfBytes(file []byte) hash.Hash {
	if isText(file) {
		file = bytes.TrimPrefix(file, []byte("\uFEFF"))
		if bytes.IndexByte(file, '\r') >= 0 { // ReplaceAll would copy every file
			file = bytes.ReplaceAll(file, []byte("\r\n"), []byte("\n"))
		}
	}

	h := sha256.New()
	_, _ = h.Write([]byte("file\x00")) // a hash returns no error
	_, _ = h.Write(file)
	return h
}

// LineEndSums returns the sums of a text without and with its last line end. One of them is its own, unless
// it has a canonical form. It reports false for a binary file, and for one that has nothing else.
func LineEndSums(file []byte) (without, with [sha256.Size]byte, ok bool) {
	body, ended := bytes.CutSuffix(file, []byte("\n"))
	if ended {
		body = bytes.TrimSuffix(body, []byte("\r"))
	}
	if len(body) == 0 || !isText(body) {
		return without, with, false
	}

	h := hashOfBytes(body)
	without = [sha256.Size]byte(h.Sum(nil))
	_, _ = h.Write([]byte("\n")) // a hash returns no error
	return without, [sha256.Size]byte(h.Sum(nil)), true
}

func isText(file []byte) bool { return bytes.IndexByte(file, 0) < 0 }
