package cli

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"strings"
)

// kept is JSON as it came, for programs, and what is read of it, for people.
type kept[T any] struct {
	raw  json.RawMessage
	read T
}

// UnmarshalJSON is json.Unmarshaler.
func (k *kept[T]) UnmarshalJSON(text []byte) error {
	k.raw = bytes.Clone(text)
	return json.Unmarshal(text, &k.read)
}

// MarshalJSON is the text as it came.
func (k *kept[T]) MarshalJSON() ([]byte, error) { return k.raw, nil }

// byRow reports whether -o asks for a line per row.
func (p *program) byRow() bool { return p.output == outputLines || p.output == outputCSV }

// printAnswer writes an answer of the API in any format: whole as JSON or as text, its
// rows as jsonl or csv.
func (p *program) printAnswer(whole any, text func(io.Writer) error, columns string, rows ...any) error {
	if !p.byRow() {
		return p.print(whole, text)
	}
	return (&rowWriter{p: p, columns: strings.Fields(columns)}).write(rows...)
}

// rowWriter writes objects as jsonl or csv. A column is a member, by the API's name; a
// dot leads into an object.
type rowWriter struct {
	p       *program
	columns []string
	begun   bool
}

func (w *rowWriter) write(rows ...any) error {
	write := w.lines
	if w.p.output == outputCSV {
		write = w.records
	}
	if err := write(rows); err != nil {
		return fmt.Errorf("writing the answer: %w", err)
	}
	return nil
}

func (w *rowWriter) lines(rows []any) (err error) {
	e := json.NewEncoder(w.p.stdout)
	e.SetEscapeHTML(false)
	for i := 0; i < len(rows) && err == nil; i++ {
		err = e.Encode(rows[i])
	}
	return err
}

func (w *rowWriter) records(rows []any) error {
	var records [][]string
	if !w.begun {
		records, w.begun = append(records, w.columns), true
	}
	for _, row := range rows {
		raw, err := json.Marshal(row)
		if err != nil {
			return err
		}
		record := make([]string, len(w.columns))
		for i, column := range w.columns {
			record[i] = noFormula(member(raw, column))
		}
		records = append(records, record)
	}
	return csv.NewWriter(w.p.stdout).WriteAll(records)
}

// member is the text of the member at a path; "" where there is none.
func member(raw json.RawMessage, path string) string {
	for name := range strings.SplitSeq(path, ".") {
		var members map[string]json.RawMessage
		if json.Unmarshal(raw, &members) != nil {
			return ""
		}
		raw = members[name]
	}
	var text string
	if json.Unmarshal(raw, &text) != nil {
		return string(raw)
	}
	return text
}

// noFormula keeps a spreadsheet from running what a partner or a caller has written.
func noFormula(cell string) string {
	if strings.IndexAny(cell, "=+-@\t\r") == 0 {
		return "'" + cell
	}
	return cell
}

// rowsOf are items as printAnswer takes them.
func rowsOf[T any](items []T) []any {
	rows := make([]any, len(items))
	for i := range items {
		rows[i] = &items[i]
	}
	return rows
}
