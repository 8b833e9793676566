package container

import (
	"errors"
	"io"

	"github.com/ledongthuc/pdf"

	"dedupledger/internal/core/msgkey"
)

const (
	maxLexed   = 4 << 20  // bytes that the library may read, besides tables and streams
	lexerSlack = 64 << 10 // for reading a dictionary again
	pdfHeader  = "%PDF-1.7\n"
)

// pdfFile gives the library a PDF that it can read within limits.
//
// The library allocates what a cross-reference table declares, and can recurse or loop
// without end in object streams. Neither is a panic that recover could stop. So it never
// sees them: it gets the file with unpacked objects and a plain table of ours appended.
// Then all that it does takes reads, and those are counted.
type pdfFile struct {
	data    []byte
	opened  pdfText // what the library was given last
	marked  *bool   // see mayHaveAttachment
	budget  *budget
	lexed   int // bytes that the library may still read
	objects []location
	entries int // of all tables
	scanned int // bytes of all tables
}

// catalog returns the root of the document.
func (f *pdfFile) catalog() (pdf.Value, msgkey.Code) {
	trailer, code := f.readTables()
	if code != "" {
		return pdf.Value{}, code
	}
	body := pdfText{file: f.data}
	if code = f.unpackObjects(&body); code != "" {
		return pdf.Value{}, code
	}
	last := max(len(f.objects), 1)
	f.objects = append(f.objects, make([]location, last+1-len(f.objects))...)
	f.objects[last] = body.addObject(last, trailer)
	root := f.open(body, f.objects, []int{last}).Index(0).Key("Root")
	if root.Kind() != pdf.Dict {
		return pdf.Value{}, msgkey.PDFBroken
	}
	return root, ""
}

// parse reads one object that refers to no other. It is null if that fails.
func (f *pdfFile) parse(text []byte) pdf.Value {
	var body pdfText
	at := body.addObject(1, text)
	return f.open(body, []location{1: at}, []int{1}).Index(0)
}

// open appends a table of the plain objects to a copy of body, and returns an array of the wanted ones.
func (f *pdfFile) open(body pdfText, objects []location, wanted []int) pdf.Value {
	start := body.size() + 1
	body.printf("\nxref\n")
	for number, o := range objects {
		if o.kind == plain {
			body.printf("%d 1 %d %d n\n", number, o.at, o.generation)
		}
	}
	body.printf("trailer\n<</Size %d/Wanted[", len(objects))
	for _, number := range wanted {
		body.printf("%d %d R ", number, objects[number].generation)
	}
	body.printf("]>>%100s\nstartxref\n%d\n%%%%EOF", "", start) // the library reads the last 100 bytes
	f.opened = body
	defer f.allow(body.size() - start)()
	r, err := pdf.NewReader(counted{&body, &f.lexed}, int64(body.size()))
	if err != nil {
		return pdf.Value{}
	}
	return r.Trailer().Key("Wanted")
}

// allow lets the library read n bytes that do not count, until restore is called.
func (f *pdfFile) allow(n int) (restore func()) {
	before := f.lexed
	if before >= 0 {
		f.lexed = n + lexerSlack
	}
	return func() {
		if f.lexed >= 0 {
			f.lexed = before
		}
	}
}

var errLimit = errors.New("read too much")

type counted struct {
	io.ReaderAt
	left *int
}

func (c counted) ReadAt(p []byte, at int64) (int, error) {
	n, err := c.ReaderAt.ReadAt(p, at)
	if *c.left -= n; *c.left < 0 {
		return 0, errLimit
	}
	return n, err
}

// unpackObjects appends the objects of all object streams to body as plain ones.
func (f *pdfFile) unpackObjects(body *pdfText) msgkey.Code {
	var numbers []int
	listed := map[int]bool{}
	for _, o := range f.objects {
		if o.kind == packed && !listed[o.at] && o.at < len(f.objects) && f.objects[o.at].kind == plain {
			numbers, listed[o.at] = append(numbers, o.at), true
		}
	}
	if len(numbers) == 0 {
		return ""
	}
	streams := f.open(*body, f.objects, numbers)
	for i, number := range numbers {
		stream := streams.Index(i)
		content, code := f.content(stream)
		if code == "" {
			code = f.appendPacked(body, number, content, stream.Key("First").Int64())
		}
		if code != "" {
			return code
		}
	}
	return ""
}

// appendPacked appends the current objects of one object stream. It starts with the number
// and offset of each, and offsets count from first.
func (f *pdfFile) appendPacked(body *pdfText, stream int, content []byte, first int64) msgkey.Code {
	if first < 0 || first > int64(len(content)) {
		return msgkey.PDFBroken
	}
	index, objects := words{rest: content[:first]}, content[first:]
	number, from := index.number(), index.number()
	for number >= 0 {
		next, to := index.number(), index.number()
		if next < 0 {
			to = len(objects)
		}
		if from < 0 || to < from || to > len(objects) {
			return msgkey.PDFBroken
		}
		if number < len(f.objects) && f.objects[number] == (location{kind: packed, at: stream}) {
			f.objects[number] = body.addObject(number, objects[from:to])
		}
		number, from = next, to
	}
	return ""
}
