package importer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"

	"dedupledger/internal/base/setting"
	"dedupledger/ledger"
)

// chunk is a batch of at most ledger.MaxChunk input lines.
type chunk struct {
	lines    []ledger.ImportLine
	at       []int // numbers of the lines
	bad      setting.Problems
	read     int
	opaque   int
	suspect  int
	warnings setting.Problems
	bytes    int64 // of the file, up to here
	err      error // the file cannot be read further
}

// reader splits a file into chunks.
type reader struct {
	terms    *Terms
	source   *source
	records  records
	warnings setting.Problems // since the last chunk
	warned   map[string]int   // by kind
}

// open detects the file's format. An empty file is valid.
func open(in io.Reader, terms *Terms) (*reader, error) {
	s, err := newSource(in)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", terms.Name, err)
	}
	r := &reader{terms: terms, source: s, warned: map[string]int{}}
	switch head := s.peekUntil(func(b []byte) bool { return len(bytes.TrimSpace(b)) > 1 }); {
	case !jsonStart.Match(head):
		if r.records, err = newCSVRecords(s, r.ignore); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", terms.Name, s.line, err)
		}
	case streamStart.Match(head):
		s.line = 1
		r.records = jsonRecords{(&objectStream{source: s}).object, r.ignore}
	default:
		r.records = jsonRecords{s.next, r.ignore}
	}
	return r, nil
}

// chunks sends chunks until the file or ctx ends.
func (r *reader) chunks(ctx context.Context, to chan<- *chunk) {
	defer close(to)
	for {
		c := r.chunk()
		select {
		case to <- c:
		case <-ctx.Done():
			return
		}
		if c.err != nil || c.read < ledger.MaxChunk {
			return
		}
	}
}

// chunk reads the next chunk. Only the last one is short.
func (r *reader) chunk() *chunk {
	c := &chunk{lines: make([]ledger.ImportLine, 0, ledger.MaxChunk), at: make([]int, 0, ledger.MaxChunk)}
	defer func() { c.bytes, c.warnings, r.warnings = r.source.file.bytes, r.warnings, nil }()
	for ; c.read < ledger.MaxChunk; c.read++ {
		f, err := r.records.next()
		switch _, malformed := errors.AsType[recordError](err); {
		case err == nil:
			r.take(c, &f)
		case malformed, errors.Is(err, errTooLong):
			c.bad = append(c.bad, r.problem(&fieldError{why: err.Error()}))
		case errors.Is(err, io.EOF):
			return c
		default:
			c.err = fmt.Errorf("%s: %w", r.terms.Name, err)
			return c
		}
	}
	return c
}

func (r *reader) take(c *chunk, f *fields) {
	l, zoneless, bad := r.terms.line(f)
	if bad != nil {
		c.bad = append(c.bad, r.problem(bad))
		return
	}
	if zoneless {
		r.warn(columnFirst, 1, &fieldError{columnFirst, f.First, "times without a zone are read as UTC"})
	}
	r.checkKey(c, f, l.Key.Key)
	c.lines = append(c.lines, l)
	c.at = append(c.at, r.source.line)
}

func (r *reader) problem(f *fieldError) setting.Problem {
	return problem(r.terms.Name, r.source.line, f)
}

// problem adds the file name and line number to a field error.
func problem(name string, line int, f *fieldError) setting.Problem {
	p := setting.Problem{At: setting.Place{Name: name, Line: line}, Path: f.column, Why: f.why}
	if f.value != "" {
		p.Value = strconv.Quote(clipped(f.value))
	}
	return p
}
