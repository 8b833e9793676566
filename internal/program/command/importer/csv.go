package importer

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// maxTitleLines is how many lines may precede the header.
const maxTitleLines = 20

// decoration matches lines without data: empty cells, and psql's rulers and row count.
var decoration = regexp.MustCompile(`^([-+,;|"\s]*|\(\d+ \pL+\)\s*|COPY \d+)$`)

// csvRecords reads delimited text whose header names the columns, in any order.
type csvRecords struct {
	source  *source
	feed    bytes.Buffer // one line at a time, so that an open quote cannot take the next
	csv     *csv.Reader
	header  []byte
	columns []string // "" for an ignored one
	needed  int      // cells up to the last required column
}

// newCSVRecords finds the header and its delimiter. It passes unknown headings to ignore.
func newCSVRecords(s *source, ignore func(string)) (*csvRecords, error) {
	t := &csvRecords{source: s}
	t.csv = csv.NewReader(&t.feed)
	t.csv.FieldsPerRecord, t.csv.ReuseRecord = -1, true
	for skipped := 0; skipped <= maxTitleLines; skipped++ {
		line, err := s.next()
		switch {
		case errors.Is(err, io.EOF) && skipped == 0:
			return t, nil
		case errors.Is(err, io.EOF):
			return nil, headerError("no header")
		case err != nil:
			return nil, err
		}
		if headings := t.headings(line); headings != nil {
			t.header = bytes.Clone(line)
			return t, t.setColumns(headings, ignore)
		}
	}
	return nil, headerError("no header")
}

// headings tries each delimiter and returns the cells if two of them name columns.
func (t *csvRecords) headings(line []byte) []string {
	for _, delimiter := range ",;\t|" {
		t.csv.Comma, t.csv.TrimLeadingSpace = delimiter, delimiter != '\t'
		t.csv.LazyQuotes = delimiter == '\t' || delimiter == '|' // psql does not quote these
		cells, err := t.split(line)
		if known := slices.DeleteFunc(slices.Clone(cells), func(c string) bool { return columnOf(c) == "" }); err == nil && len(known) >= 2 {
			return cells
		}
	}
	return nil
}

func (t *csvRecords) setColumns(headings []string, ignore func(string)) error {
	for _, heading := range headings {
		name := columnOf(heading)
		if name == "" {
			ignore(strings.TrimSpace(heading))
		} else if slices.Contains(t.columns, name) {
			return headerError("column " + name + " appears twice")
		}
		t.columns = append(t.columns, name)
	}
	for _, name := range []string{columnScope, columnKey, columnHash, columnFirst} {
		at := slices.Index(t.columns, name)
		if at < 0 {
			return headerError("no column " + name)
		}
		t.needed = max(t.needed, at+1)
	}
	return nil
}

func headerError(what string) error {
	return fmt.Errorf("%s: a header must name the columns scope,key,sha256,first_seen and optionally window, in any order; or use JSON. The text must be UTF-8, or UTF-16 with a byte order mark", what)
}

func (t *csvRecords) next() (f fields, err error) {
	line, err := t.source.next()
	for err == nil && (bytes.Equal(line, t.header) || bytes.IndexByte(line, ':') < 0 && decoration.Match(line)) {
		line, err = t.source.next()
	}
	if err != nil {
		return f, err
	}
	cells, err := t.row(line)
	if err != nil {
		return f, err
	}
	n := min(len(cells), len(t.columns))
	if n < t.needed || strings.TrimSpace(strings.Join(cells[n:], "")) != "" {
		return f, recordError(fmt.Sprintf("%d columns; the header names %d", len(cells), len(t.columns)))
	}
	for i, cell := range cells[:n] {
		f.set(t.columns[i], cell)
	}
	return f, nil
}

// row parses a line. Only a cell of an ignored column, such as a note, may continue on
// further lines, so an unclosed quote in a key cannot swallow other records.
func (t *csvRecords) row(line []byte) ([]string, error) {
	cells, err := t.split(line)
	if err == nil || len(cells) >= len(t.columns) || t.columns[len(cells)] != "" {
		return cells, err
	}
	first, joined := t.source.line, bytes.Clone(line)
	for quotes := bytes.Count(line, []byte(`"`)); quotes%2 == 1 && len(joined) < maxLine; {
		if line, err = t.source.next(); err != nil {
			break
		}
		joined, quotes = append(append(joined, ' '), line...), quotes+bytes.Count(line, []byte(`"`))
	}
	if cells, err = t.split(joined); err != nil {
		return nil, recordError(fmt.Sprintf("not CSV: a quote in line %d is not closed; nothing from there to here was imported", first))
	}
	return cells, nil
}

// split returns the cells of a line, or those before an error.
func (t *csvRecords) split(line []byte) ([]string, error) {
	t.feed.Reset()
	t.feed.Write(line)
	t.feed.WriteByte('\n')
	cells, err := t.csv.Read()
	if bad, ok := errors.AsType[*csv.ParseError](err); ok {
		return cells, recordError(fmt.Sprintf("not CSV: character %d: %v", bad.Column, bad.Err))
	}
	if err != nil {
		return nil, recordError("not CSV: " + err.Error())
	}
	return cells, nil
}
