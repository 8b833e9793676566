// Package cutoff tells whether a file that the filter does not open or split has lost its end.
// No key depends on it.
package cutoff

import (
	"bytes"
	"compress/bzip2"
	"encoding/binary"
	"encoding/xml"
	"errors"
	"hash/crc32"
	"io"
	"slices"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding/charmap"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/split"
)

// maxUnpacked bounds the work for a compressed stream. A cut beyond it goes unnoticed.
const maxUnpacked = 32 << 20

const rar5Start = "Rar!\x1A\x07\x01\x00"

// Is reports whether a file is visibly incomplete. It is false for a format that does not show that.
func Is(file []byte) bool {
	starts := func(magic string) bool { return bytes.HasPrefix(file, []byte(magic)) }
	switch {
	case starts("7z\xBC\xAF\x27\x1C"):
		return isCut7z(file)
	case starts(rar5Start):
		return isCutRAR5(file[len(rar5Start):])
	case starts("\xFD7zXZ\x00"):
		return !bytes.HasSuffix(bytes.TrimRight(file, "\x00"), []byte("YZ"))
	case starts("BZh"):
		return endsEarly(bzip2.NewReader(bytes.NewReader(file)))
	case starts("\x28\xB5\x2F\xFD"):
		return isCutZstd(file)
	case starts("\x1F\x8B\x08"):
		return isCutGzip(file)
	case starts("PK\x03\x04"):
		return isCutZIP(file)
	case container.IsPDF(file):
		return container.IsCutPDF(file)
	case isTar(file):
		return isCutTar(file)
	case isCMS(file):
		return isCutCMS(file)
	case starts("-----BEGIN "):
		return !bytes.Contains(file, []byte("\n-----END "))
	case msgkey.Sniff(file) == msgkey.FormatXML:
		return isCutXML(file)
	}
	return isCutEDI(file)
}

// isCut7z reads the first 32 bytes, which say where the archive's index ends.
func isCut7z(file []byte) bool {
	const header = 32
	if len(file) < header {
		return true
	}
	if binary.LittleEndian.Uint32(file[8:]) != crc32.ChecksumIEEE(file[12:header]) {
		return false // the positions mean nothing
	}
	offset := binary.LittleEndian.Uint64(file[12:])
	size := binary.LittleEndian.Uint64(file[20:])
	return offset+size > uint64(len(file[header:]))
}

// isCutRAR5 follows the blocks to the one that ends the archive, or after which they are encrypted.
func isCutRAR5(blocks []byte) bool {
	const (
		checksumSize      = 4
		encryption, end   = 4, 5 // types of blocks
		hasExtra, hasData = 1, 2 // their flags
	)
	number := func() uint64 {
		value, n := binary.Uvarint(blocks)
		blocks = blocks[max(n, 0):]
		return value
	}

	for len(blocks) > checksumSize {
		blocks = blocks[checksumSize:]
		size := number()
		block := blocks
		kind := number()
		flags := number()
		if flags&hasExtra != 0 {
			number() // it is part of size
		}
		if flags&hasData != 0 {
			size += number()
		}

		if size > uint64(len(block)) {
			return true
		}
		if kind == encryption || kind == end {
			return false
		}
		blocks = block[size:]
	}
	return true
}

func isCutZstd(file []byte) bool {
	stream, err := zstd.NewReader(bytes.NewReader(file), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxUnpacked))
	if err != nil {
		return false
	}
	defer stream.Close()
	return endsEarly(stream)
}

func endsEarly(stream io.Reader) bool {
	_, err := io.CopyN(io.Discard, stream, maxUnpacked)
	return errors.Is(err, io.ErrUnexpectedEOF)
}

// isCutXML reports whether an element is still open after the last tag.
func isCutXML(file []byte) bool {
	tokens := xml.NewDecoder(bytes.NewReader(file))
	tokens.Strict = false
	tokens.CharsetReader = func(_ string, rest io.Reader) (io.Reader, error) {
		return charmap.ISO8859_1.NewDecoder().Reader(rest), nil // only the markup matters
	}

	depth := 0
	for {
		token, err := tokens.RawToken()
		if err != nil {
			return depth > 0
		}
		switch token.(type) {
		case xml.StartElement:
			depth++
		case xml.EndElement:
			depth--
		}
	}
}

// isCutEDI finds a damaged interchange after complete ones, whose number alone names the dead letter.
func isCutEDI(file []byte) bool {
	batch := split.File(file)
	for i := range batch.Len() {
		if !slices.Contains([]string{"", split.CodeSecured}, batch.Refusal(i)) {
			return true
		}
	}
	return false
}
