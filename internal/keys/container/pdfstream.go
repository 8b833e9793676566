package container

import (
	"bytes"
	"compress/flate"
	"encoding/binary"
	"hash/adler32"
	"io"
	"strconv"
	"strings"

	"github.com/ledongthuc/pdf"

	"dedupledger/internal/core/msgkey"
)

const maxColumns = 64 // of a predictor, which only tables of objects use

// These size the buffer of a stream, so that most invoices are not copied while they are unpacked.
const (
	xmlRatio = 16
	usualXML = 32 << 10
)

// content unpacks a stream.
func (f *pdfFile) content(stream pdf.Value) ([]byte, msgkey.Code) {
	length, filter := stream.Key("Length").Int64(), stream.Key("Filter")
	if stream.Kind() != pdf.Stream || length < 0 || length > int64(len(f.data)) || !isBounded(filter, stream.Key("DecodeParms")) {
		return nil, msgkey.PDFBroken
	}
	if !filter.IsNull() {
		if code := f.budget.charge(int(length)); code != "" {
			return nil, code
		}
	}
	defer f.allow(int(length))()
	content := bytes.NewBuffer(make([]byte, 0, min(length*xmlRatio, usualXML)+bytes.MinRead))
	code := f.budget.unpack(content, stream.Reader(), msgkey.PDFBroken)
	// Without the mark of an attachment such a file was not refused, so its transport key is stored.
	if code == msgkey.PDFBroken && isDeflated(filter) && lacksOnlyChecksum(f.raw(stream), content.Len()) && f.mayHaveAttachment() {
		code = ""
	}
	return content.Bytes(), code
}

// isBounded refuses filters whose work or memory the limits would not see.
func isBounded(filter, parameters pdf.Value) bool {
	if filter.Len() > 2 || filter.Len() == 2 && filter.Index(0).Name() != "ASCII85Decode" {
		return false
	}
	for _, p := range [...]pdf.Value{parameters, parameters.Index(0), parameters.Index(1)} {
		if columns := p.Key("Columns").Int64(); columns < 0 || columns > maxColumns || columns == 0 && !p.Key("Predictor").IsNull() {
			return false
		}
	}
	return true
}

func isDeflated(filter pdf.Value) bool {
	return filter.Name() == "FlateDecode" || filter.Len() == 1 && filter.Index(0).Name() == "FlateDecode"
}

// raw returns the stored bytes of a stream, or nil.
func (f *pdfFile) raw(stream pdf.Value) []byte {
	at, length := offsetOf(stream), stream.Key("Length").Int64()
	if at < 0 || at > f.opened.size() || length < 0 || length > int64(f.opened.size()-at) {
		return nil
	}
	return f.opened.slice(at, int(length))
}

// offsetOf reads a stream's position from its description, <<…>>@123. The library has no
// other way to tell it.
func offsetOf(stream pdf.Value) int {
	text := stream.String()
	at, err := strconv.Atoi(text[strings.LastIndexByte(text, '@')+1:])
	if err != nil {
		return -1
	}
	return at
}

// lacksOnlyChecksum reports zlib data whose last block is complete, and whose checksum is
// missing or cut. Viewers accept that, but package zlib gives the error of a truncation.
// size is what the library has unpacked, without the byte that a predictor takes of each row.
func lacksOnlyChecksum(data []byte, size int) bool {
	const header = 2
	in, sum := bytes.NewReader(data[min(header, len(data)):]), adler32.New()
	if _, err := io.CopyN(sum, flate.NewReader(in), int64(2*size+maxColumns+1)); err != io.EOF { //nolint:errorlint // CopyN returns it unwrapped
		return false
	}
	rest := data[len(data)-in.Len():]
	checksum := binary.BigEndian.AppendUint32(nil, sum.Sum32())
	return len(rest) < len(checksum) && bytes.HasPrefix(checksum, bytes.TrimRight(rest, "\r\n"))
}
