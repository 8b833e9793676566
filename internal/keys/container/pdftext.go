package container

import (
	"bytes"
	"fmt"
	"io"
)

// pdfText is what the library reads: pdfHeader, a file, and what we append to it. Most of a file
// is fonts and images that nobody reads, so it is not copied.
type pdfText struct{ file, added []byte }

func (t *pdfText) size() int { return len(pdfHeader) + len(t.file) + len(t.added) }

func (t *pdfText) printf(format string, args ...any) { t.added = fmt.Appendf(t.added, format, args...) }

func (t *pdfText) addObject(number int, text []byte) location {
	at := location{kind: plain, at: t.size() + 1}
	t.printf("\n%d 0 obj\n", number)
	t.added = append(t.added, text...)
	t.added = append(t.added, "\nendobj\n"...)
	return at
}

// ReadAt implements io.ReaderAt.
func (t *pdfText) ReadAt(p []byte, at int64) (n int, err error) {
	if at < 0 {
		return 0, io.ErrUnexpectedEOF
	}

	for _, piece := range [...][]byte{[]byte(pdfHeader), t.file, t.added} {
		skipped := min(at, int64(len(piece)))
		n += copy(p[n:], piece[skipped:])
		at -= skipped
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// slice returns a range that lies within the text.
func (t *pdfText) slice(at, length int) []byte {
	if from := at - len(pdfHeader); from >= 0 && from+length <= len(t.file) {
		return t.file[from : from+length]
	}

	joined := make([]byte, length)
	_, _ = t.ReadAt(joined, int64(at))
	return joined
}

func (t *pdfText) hasName(name string) bool {
	return bytes.Contains(t.file, []byte(name)) || bytes.Contains(t.added, []byte(name))
}
