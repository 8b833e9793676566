package doctor

import (
	"fmt"
	"io"
	"strings"
)

// PrintBrief writes the report for someone who is about to start the filter: failures in
// full, and one line per warning. Warnings about PostgreSQL's settings, which every stock
// server gets, share one line. details is the command that prints the rest. unfinished,
// if set, says why the setup is not ready although no check has failed.
func (fs Findings) PrintBrief(w io.Writer, details, unfinished string) error {
	var b, warnings strings.Builder
	server := false
	for i := range fs {
		switch f := &fs[i]; {
		case f.Level == Fail:
			b.WriteString(f.lines())
		case f.Level == Warn && f.Area == areaPostgres:
			server = true
		case f.Level == Warn && !strings.HasPrefix(f.Repair, startFilter): // init appends its file
			fmt.Fprintf(&warnings, "  %s: %s\n", f.label(), f.fact())
		}
	}
	switch {
	case unfinished != "":
		b.WriteString(unfinished + "\n")
	case fs.Count(Fail) == 0:
		b.WriteString("The setup is ready.\n")
	}
	if warnings.Len() > 0 { // without a count, because doctor's includes that no filter runs yet
		fmt.Fprintf(&b, "Review these warnings before production; `%s` has the details:\n%s", details, &warnings)
	}
	if server {
		fmt.Fprintf(&b, "Before production, see what `%s` says about PostgreSQL's durability and speed.\n", details)
	}
	return write(w, b.String())
}

// fact cuts a text of the form "fact: consequence" or "topic: fact: consequence".
func (f *Finding) fact() string {
	parts := strings.SplitN(f.Text, ": ", 3)
	if len(parts) > 1 && !strings.Contains(parts[0], " ") {
		return parts[0] + ": " + parts[1]
	}
	return parts[0]
}
