package files

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
)

// ErrTooLarge is the error of a file or line above the limit, which is not read.
var ErrTooLarge = errors.New("larger than topics.max_record_bytes")

// Source says where a document is: in a file, in one of its lines, or in a batch.
type Source struct {
	File  string `json:"file"`
	Line  int    `json:"line,omitempty"`
	Part  int    `json:"part,omitempty"` // from 1
	Parts int    `json:"parts,omitempty"`
}

// Record is the value of one Kafka record, or the reason why there is none.
type Record struct {
	Source
	Value []byte
	Err   error
}

// Read returns a whole file. An empty one is not nil, which would be a tombstone.
func Read(path string, limit int64) ([]byte, error) {
	return read(path, os.O_RDONLY, limit)
}

func read(path string, flags int, limit int64) ([]byte, error) {
	f, err := os.OpenFile(path, flags, 0)
	if err != nil {
		return nil, cause(err)
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	if err != nil {
		return nil, cause(err)
	}
	if info.Size() > limit {
		return nil, ErrTooLarge
	}
	b := bytes.NewBuffer(make([]byte, 0, info.Size()+bytes.MinRead))
	n, err := b.ReadFrom(io.LimitReader(f, limit+1))
	if n > limit {
		return nil, ErrTooLarge
	}
	return b.Bytes(), cause(err)
}

// Reader turns files into records. It is not safe for concurrent use.
type Reader struct {
	limit int64
	text  *bufio.Reader // nil unless JSON Lines are read
	end   byte          // of the current file's lines
}

// headBytes is how much of a file is examined for JSON Lines.
const headBytes = 1 << 20

// NewReader reads records of up to limit bytes for a flow, which may be nil. If the flow can
// find a key in JSON, each line of a JSON Lines file is a record.
func NewReader(limit int64, flow *rules.Flow) *Reader {
	r := &Reader{limit: limit}
	if flow != nil && slices.ContainsFunc(flow.Extractors, func(name string) bool {
		return name == msgkey.JSON || name == msgkey.CE || name == msgkey.Debezium || name == msgkey.Content
	}) {
		r.text = bufio.NewReaderSize(nil, headBytes)
	}
	return r
}

// Records yields at least one record for a file.
func (r *Reader) Records(path string) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		if r.text == nil || !r.lines(path, yield) {
			// O_NONBLOCK saves the calls with which Go sets and clears it.
			value, err := read(path, os.O_RDONLY|syscall.O_NONBLOCK, r.limit)
			if errors.Is(err, syscall.EWOULDBLOCK) { // a file server holds a lease, for which a plain open waits
				value, err = Read(path, r.limit)
			}
			yield(Record{Source{File: path}, value, err})
		}
	}
}

// lines yields the lines of a JSON Lines file, and reports whether it was one.
func (r *Reader) lines(path string, yield func(Record) bool) (found bool) {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	if !r.begin(f) {
		return false
	}
	for n := 1; ; n++ {
		line, err := r.line()
		ended := err != nil && !errors.Is(err, ErrTooLarge)
		if errors.Is(err, io.EOF) {
			err = nil
		}
		if len(line) > 0 || err != nil {
			found = true
			ended = !yield(Record{Source{File: path, Line: n}, line, cause(err)}) || ended
		}
		if ended {
			return found
		}
	}
}

// begin decodes a file, and recognizes JSON Lines by its name, or by a whole object in the
// first of several lines.
func (r *Reader) begin(f *os.File) bool {
	var in io.Reader = f
	name, packed := strings.CutSuffix(strings.ToLower(f.Name()), ".gz")
	if packed {
		var err error
		if in, err = gzip.NewReader(f); err != nil {
			return false
		}
	}
	r.text.Reset(transform.NewReader(in, unicode.BOMOverride(transform.Nop)))
	head, _ := r.text.Peek(headBytes) // the next read repeats an error
	head, r.end = bytes.TrimSpace(head), '\n'
	if !bytes.Contains(head, []byte("\n")) && bytes.Contains(head, []byte("\r")) {
		r.end = '\r'
	}
	first, _, several := bytes.Cut(head, []byte{r.end})
	if kind := filepath.Ext(name); kind == ".jsonl" || kind == ".ndjson" {
		return len(bytes.TrimSpace(first)) > 1 // a lone bracket starts an indented document
	}
	return several && first[0] == '{' && json.Valid(first)
}

func (r *Reader) line() (line []byte, err error) {
	var size int64
	for more := true; more; more = errors.Is(err, bufio.ErrBufferFull) {
		var piece []byte
		piece, err = r.text.ReadSlice(r.end)
		if size += int64(len(piece)); size <= r.limit {
			line = append(line, piece...)
		}
	}
	if size > r.limit {
		return nil, ErrTooLarge
	}
	return bytes.Trim(line, " \t\r\n\ufeff"), err // joined files have a byte order mark each
}
