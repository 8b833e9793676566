package importer

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
)

// maxLine fits a 4096-byte key with every byte escaped as \u0000, plus the other fields.
const maxLine = 64 << 10

var errTooLong = fmt.Errorf("longer than %d bytes: is a line break missing?", maxLine)

// source reads lines without their endings.
type source struct {
	file    *countingReader
	in      *bufio.Reader
	lineEnd byte
	line    int // number of the last one, from 1
}

func newSource(in io.Reader) (s *source, err error) {
	s = &source{file: &countingReader{in: in}, lineEnd: '\n'}
	if s.in, err = decoded(s.file); err != nil {
		return nil, err
	}
	// Excel's Macintosh format ends lines with CR alone.
	head := s.peekUntil(func(b []byte) bool { return bytes.IndexByte(b, '\n') >= 0 })
	if first, _, _ := bytes.Cut(head, []byte("\n")); bytes.IndexByte(bytes.TrimSpace(first), '\r') >= 0 {
		s.lineEnd = '\r'
	}
	return s, nil
}

// peekUntil returns the start of the input, without waiting for more than is enough.
func (s *source) peekUntil(enough func([]byte) bool) []byte {
	for n := 1; ; {
		head, err := s.in.Peek(max(n, s.in.Buffered()))
		if err != nil || enough(head) {
			return head
		}
		n = len(head) + 1
	}
}

// next returns the next non-blank line, valid until the following call. The error is
// errTooLong, io.EOF or a read error.
func (s *source) next() ([]byte, error) {
	for {
		line, err := s.in.ReadSlice(s.lineEnd)
		if len(line) == 0 && err != nil {
			return nil, readError(err)
		}
		s.line++
		if errors.Is(err, bufio.ErrBufferFull) {
			return nil, s.skip()
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, readError(err)
		}
		line = bytes.TrimRight(line, "\r\n\x1a")
		if len(bytes.TrimSpace(line)) > 0 {
			return line, nil
		}
	}
}

// skip passes over the rest of a line that is too long.
func (s *source) skip() error {
	for {
		_, err := s.in.ReadSlice(s.lineEnd)
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
		case err == nil, errors.Is(err, io.EOF):
			return errTooLong
		default:
			return readError(err)
		}
	}
}

func readError(err error) error {
	if errors.Is(err, io.EOF) {
		return io.EOF
	}
	return &FileError{err}
}

// FileError says that the input cannot be read further. Its cause may look like that of a
// lost connection.
type FileError struct{ Err error }

func (e *FileError) Error() string {
	if errors.Is(e.Err, io.ErrUnexpectedEOF) {
		return "reading: " + e.Err.Error() + ": the file is truncated; export or copy it again"
	}
	return "reading: " + e.Err.Error()
}

func (e *FileError) Unwrap() error { return e.Err }
