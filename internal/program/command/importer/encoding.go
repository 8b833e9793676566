package importer

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"io"

	"golang.org/x/text/encoding/unicode"
)

var errWorkbook = errors.New("the file is a workbook or a zip archive: save the sheet as CSV, or unpack it")

// decoded returns the input as UTF-8 without a byte order mark. It unpacks gzip and
// converts UTF-16.
func decoded(in io.Reader) (*bufio.Reader, error) {
	r, head, err := peek(in)
	if err == nil && bytes.HasPrefix(head, []byte("\x1f\x8b")) {
		if in, err = gzip.NewReader(r); err == nil {
			r, head, err = peek(in)
		}
	}
	if err != nil {
		return nil, readError(err)
	}
	order := unicode.LittleEndian
	switch start := string(head); {
	case start == "PK\x03", start == "\xd0\xcf\x11":
		return nil, errWorkbook
	case start == "\xef\xbb\xbf":
		_, _ = r.Discard(len(head)) // already buffered
		return r, nil
	case len(head) < 2:
		return r, nil
	case head[0] == 0, start[:2] == "\xfe\xff":
		order = unicode.BigEndian
	case head[1] != 0 && start[:2] != "\xff\xfe":
		return r, nil
	}
	return bufio.NewReaderSize(unicode.UTF16(order, unicode.UseBOM).NewDecoder().Reader(r), maxLine), nil
}

func peek(in io.Reader) (*bufio.Reader, []byte, error) {
	r := bufio.NewReaderSize(in, maxLine)
	head, err := r.Peek(3)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return r, head, err
}

// countingReader counts the bytes of the file itself, for progress reports. It repeats
// an error, because bufio.Reader reports each only once.
type countingReader struct {
	in    io.Reader
	bytes int64
	err   error
}

func (c *countingReader) Read(p []byte) (n int, err error) {
	if c.err == nil {
		n, c.err = c.in.Read(p)
		c.bytes += int64(n)
	}
	return n, c.err
}
