package container

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"github.com/ledongthuc/pdf"

	"dedupledger/internal/core/msgkey"
)

const (
	maxObjects   = 500_000
	freeObjects  = 10_000 // beyond these, each object needs a byte: a table compresses to nearly nothing
	maxRevisions = 256
	maxWidth     = 8 // bytes of a field in a table stream
)

// location is an entry of a cross-reference table (ISO 32000-1 §7.5.4, §7.5.8).
type location struct {
	kind       kind
	generation int
	at         int // the offset of a plain object after pdfHeader; the stream of a packed one
}

type kind uint8

const (
	unlisted kind = iota
	free
	plain
	packed
)

// readTables fills objects from the newest revision to the oldest, and returns the text of
// the newest trailer.
func (f *pdfFile) readTables() (newest []byte, code msgkey.Code) {
	_, end, _ := bytes.Cut(f.data[max(0, bytes.LastIndex(f.data, []byte("startxref"))):], []byte("startxref"))
	at := int64((&words{rest: end}).number())
	var seen []int64
	for !slices.Contains(seen, at) {
		if seen = append(seen, at); len(seen) > maxRevisions {
			return nil, msgkey.ContainerTooComplex
		}
		text, trailer, code := f.readTable(at)
		if code != "" {
			return nil, code
		}
		if newest == nil {
			newest = text
		}
		if slices.Contains(trailer.Keys(), "Encrypt") {
			return nil, msgkey.PDFEncrypted
		}
		if at = trailer.Key("Prev").Int64(); at == 0 {
			return newest, ""
		}
	}
	return nil, msgkey.PDFBroken
}

func (f *pdfFile) readTable(at int64) (text []byte, trailer pdf.Value, code msgkey.Code) {
	table, isText := bytes.CutPrefix(bytes.TrimLeft(f.from(at), blanks), []byte("xref"))
	if !isText {
		return f.readTableStream(at)
	}
	table, text, _ = bytes.Cut(table, []byte("trailer"))
	text, _, _ = bytes.Cut(text, []byte("startxref"))
	if code = f.scan(len(table) + len(text)); code != "" {
		return nil, trailer, code
	}
	if trailer = f.parse(text); trailer.Kind() != pdf.Dict {
		return nil, trailer, msgkey.PDFBroken
	}
	// The table of a hybrid file lists as free what its stream holds.
	if hidden := trailer.Key("XRefStm").Int64(); hidden != 0 {
		if _, _, code = f.readTableStream(hidden); code != "" {
			return nil, trailer, code
		}
	}
	return text, trailer, f.enterText(words{rest: table})
}

// scan accounts for the text of a table. Tables that overlap would be read many times.
func (f *pdfFile) scan(n int) msgkey.Code {
	if f.scanned += n; f.scanned > 2*len(f.data) {
		return msgkey.ContainerTooComplex
	}
	return ""
}

func (f *pdfFile) from(at int64) []byte {
	if at < 0 || at > int64(len(f.data)) {
		return nil
	}
	return f.data[at:]
}

func (f *pdfFile) enterText(table words) (code msgkey.Code) {
	for number := table.number(); number >= 0 && code == ""; number = table.number() {
		for n := table.number(); n > 0 && code == ""; n-- {
			at, generation := table.number(), table.number()
			switch use := table.next(); {
			case at < 0 || generation < 0 || string(use) != "n" && string(use) != "f":
				code = msgkey.PDFBroken
			case string(use) == "n" && at > 0:
				code = f.enter(number, location{plain, generation, at + len(pdfHeader)})
			default:
				code = f.enter(number, location{kind: free})
			}
			number++
		}
	}
	return code
}

func (f *pdfFile) readTableStream(at int64) (text []byte, stream pdf.Value, code msgkey.Code) {
	header := words{rest: f.from(at)}
	if object, generation := header.number(), header.number(); object < 0 || generation < 0 {
		return nil, stream, msgkey.PDFBroken
	}
	text, isObject := bytes.CutPrefix(bytes.TrimLeft(header.rest, blanks), []byte("obj"))
	text, _, ends := bytes.Cut(text, []byte("endstream"))
	if !isObject || !ends {
		return nil, stream, msgkey.PDFBroken
	}
	if code = f.scan(len(text)); code != "" {
		return nil, stream, code
	}
	stream = f.parse(text)
	rows, code := f.content(stream)
	if code != "" {
		return nil, stream, code
	}
	return text, stream, f.enterRows(stream, rows)
}

// enterRows reads the rows of a table stream. Index lists ranges of object numbers.
func (f *pdfFile) enterRows(stream pdf.Value, rows []byte) (code msgkey.Code) {
	widths, ranges := integers(stream.Key("W")), integers(stream.Key("Index"))
	if len(ranges) == 0 {
		ranges = []int{0, bounded(stream.Key("Size").Int64())}
	}
	if len(widths) != 3 || slices.Max(widths) > maxWidth {
		return msgkey.PDFBroken
	}
	width := widths[0] + widths[1] + widths[2]
	for ; len(ranges) >= 2; ranges = ranges[2:] {
		for i := 0; i < ranges[1] && code == ""; i++ {
			if len(rows) < width {
				return msgkey.PDFBroken
			}
			code, rows = f.enter(ranges[0]+i, locationOf(rows[:width], widths)), rows[width:]
		}
	}
	return code
}

func locationOf(row []byte, widths []int) location {
	var fields [3]int
	for i, width := range widths {
		for _, c := range row[:width] {
			fields[i] = bounded(int64(fields[i])<<8 | int64(c))
		}
		row = row[width:]
	}
	switch {
	case fields[0] == 1 || widths[0] == 0:
		return location{plain, fields[2], fields[1] + len(pdfHeader)}
	case fields[0] == 2:
		return location{kind: packed, at: fields[1]}
	}
	return location{kind: free}
}

// enter records an object unless a newer revision has.
func (f *pdfFile) enter(number int, l location) msgkey.Code {
	limit := min(maxObjects, freeObjects+len(f.data))
	if f.entries++; number > limit || f.entries > 2*limit {
		return msgkey.ContainerTooComplex
	}
	if number >= len(f.objects) {
		f.objects = append(f.objects, make([]location, number+1-len(f.objects))...)
	}
	if f.objects[number].kind == unlisted {
		f.objects[number] = l
	}
	return ""
}

func integers(array pdf.Value) []int {
	all := make([]int, array.Len())
	for i := range all {
		all[i] = bounded(array.Index(i).Int64())
	}
	return all
}

// bounded keeps a number of the file where sums of two cannot overflow.
func bounded(n int64) int { return int(min(max(n, 0), math.MaxInt32/2)) }

// words reads text that blanks separate.
type words struct{ rest []byte }

func (w *words) next() []byte {
	isBlank := func(c byte) bool { return c <= ' ' && strings.IndexByte(blanks, c) >= 0 }
	start := 0
	for start < len(w.rest) && isBlank(w.rest[start]) {
		start++
	}
	end := start
	for end < len(w.rest) && !isBlank(w.rest[end]) && w.rest[end] != '%' {
		end++
	}
	word := w.rest[start:end]
	w.rest = w.rest[end:]
	return word
}

// number is -1 if the next word is none.
func (w *words) number() (n int) {
	word := w.next()
	for _, c := range word {
		if c < '0' || c > '9' {
			return -1
		}
		n = bounded(int64(n)*10 + int64(c-'0'))
	}
	if len(word) == 0 {
		return -1
	}
	return n
}
