// Package table prints aligned columns, so that every command's tables look alike.
package table

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

// Table collects rows until Flush. As an io.Writer it takes lines whose cells
// are separated by tabs.
type Table struct{ *tabwriter.Writer }

// New starts a table on w, with a header row if one is given.
func New(w io.Writer, header ...any) Table {
	t := Table{tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)}
	if len(header) > 0 {
		t.Row(header...)
	}
	return t
}

// Row adds one row. Callers must escape control characters in untrusted cells.
func (t Table) Row(cells ...any) {
	texts := make([]string, len(cells))
	for i, cell := range cells {
		texts[i] = fmt.Sprint(cell)
	}
	_, _ = fmt.Fprintln(t, strings.Join(texts, "\t")) // buffered; Flush reports write errors
}
