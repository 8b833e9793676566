package importer

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var errWorkbook = errors.New("the file is a workbook or a zip archive: save the sheet as CSV, or unpack it")

// decoded unpacks gzip and follows a byte order mark. Text without one keeps its bytes, because
// keys are compared byte for byte.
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
	if start := string(head); start == "PK\x03" || start == "\xd0\xcf\x11" {
		return nil, errWorkbook
	}
	return bufio.NewReaderSize(transform.NewReader(r, unicode.BOMOverride(transform.Nop)), maxLine), nil
}

func peek(in io.Reader) (*bufio.Reader, []byte, error) {
	r := bufio.NewReader(in)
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
