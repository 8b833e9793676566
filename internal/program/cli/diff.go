package cli

import (
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/program/command/files"
	"dedupledger/topics"
)

func newDiff(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "diff PLACE [ORIGINAL] | PLACE FILE | FILE FILE",
		Short: "show how a duplicate differs from its original, or two files",
		Long: "Compares the record at PLACE with the original that it duplicates, or with the record at ORIGINAL. Both\n" +
			"are topic/partition/offset. It lists the changed fields, a bank account first, and then the lines; csv and\n" +
			"jsonl have only the lines. Expired raw records are read from the output topics. Needs the role payload;\n" +
			"each read is audited. Exits with 1 if the comparison is missing or cut short, not if the payloads differ.\n\n" +
			"An imported original is not stored, so name its FILE. Of a batch, the document with the record's number\n" +
			"is compared.\n\n" +
			"Two files need no server. Name the original first.",
		Example:     "  dedup diff duplicates/3/1290\n  dedup diff duplicates/3/1290 archive/invoice.edi\n  dedup diff invoice.edi corrected.edi",
		Annotations: map[string]string{heading: underAsk, opens: opensServer},
		Args:        arguments(cobra.RangeArgs(1, 2)),
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) == 2 && slices.ContainsFunc(args, namesFile) {
				d, err := p.diffWithFile(c, args[0], args[1])
				if err != nil {
					return err
				}
				return p.printDiff(d, d)
			}
			q := url.Values{"original": {client.DiffAuto}}
			for i, place := range args {
				if _, err := topics.ParseRecordAddress(place); err != nil {
					return usage(c, fmt.Errorf("%w; or name two files", err))
				}
				q.Set([]string{"place", "original"}[i], place)
			}
			server, err := p.client(c)
			if err != nil {
				return err
			}
			d, err := server.Diff(c.Context(), q)
			if err != nil {
				return err
			}
			return p.printDiff(d, server.response())
		},
	}
}

// printDiff prints whole if JSON is asked for.
func (p *program) printDiff(d *client.Diff, whole any) error {
	lines := diffLines(d)
	text := func(w io.Writer) error { return writeDiff(w, d, lines) }
	if err := p.printAnswer(whole, text, "change original copy text", rowsOf(lines)...); err != nil {
		return err
	}
	for _, note := range d.Notes {
		p.note("%s", note)
	}
	if d.Incomplete {
		return bareError("")
	}
	return nil
}

// diffLine is a row of jsonl and csv.
type diffLine struct {
	Change   string `json:"change"`             // same, removed, added, omitted
	Original int    `json:"original,omitempty"` // line numbers
	Copy     int    `json:"copy,omitempty"`
	Text     string `json:"text"`
}

// diffLines lists each run of removed lines before the lines that replace it.
func diffLines(d *client.Diff) (all []diffLine) {
	if d.Original == nil {
		return nil
	}
	var added []diffLine
	for _, row := range d.Rows {
		if row.Changed {
			if l := row.Original; l != nil {
				all = append(all, diffLine{"removed", l.Number, 0, strings.Join(l.Parts, "")})
			}
			if l := row.Copy; l != nil {
				added = append(added, diffLine{"added", 0, l.Number, strings.Join(l.Parts, "")})
			}
			continue
		}
		all, added = append(all, added...), nil
		if row.Original == nil || row.Copy == nil {
			all = append(all, diffLine{Change: "omitted", Text: fmt.Sprintf("%d unchanged lines", row.Omitted)})
		} else {
			all = append(all, diffLine{"same", row.Original.Number, row.Copy.Number, strings.Join(row.Copy.Parts, "")})
		}
	}
	return append(all, added...)
}

// writeDiff prints the lines as they are: the server has spelled out control characters.
func writeDiff(w io.Writer, d *client.Diff, lines []diffLine) error {
	if d.Original == nil {
		return nil
	}
	var b strings.Builder
	writeChanges(&b, d)
	fmt.Fprintf(&b, "--- %s  %d bytes  sha256 %s\n", files.Quote(d.Original.From), d.Original.Size, d.Original.SHA256)
	fmt.Fprintf(&b, "+++ %s  %d bytes  sha256 %s\n", files.Quote(d.Copy.From), d.Copy.Size, d.Copy.SHA256)
	marks := map[string]string{"same": " ", "removed": "-", "added": "+", "omitted": "@@ "}
	for _, l := range lines {
		b.WriteString(marks[l.Change] + l.Text + "\n")
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func writeChanges(b *strings.Builder, d *client.Diff) {
	for _, change := range d.Changes {
		if b.WriteString(change.String()); change.Where != "" {
			b.WriteString("  (" + change.Where + ")")
		}
		b.WriteString("\n")
	}
	if d.ChangeCount > len(d.Changes) {
		fmt.Fprintf(b, "Only the first %d of %d changed fields are listed.\n", len(d.Changes), d.ChangeCount)
	}
	if d.ChangeCount > 0 {
		b.WriteString("\n")
	}
}
