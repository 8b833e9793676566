package doctor

import (
	"fmt"
	"io"
	"strings"
)

// PrintBrief writes the report for someone who is about to start the filter: failures in
// full, and one line of warnings per area. details is the command that prints the rest.
func (fs Findings) PrintBrief(w io.Writer, details string) error {
	var b strings.Builder
	var areas []string
	facts, warnings := map[string][]string{}, 0
	for i := range fs {
		switch f := &fs[i]; {
		case f.Level == Fail:
			b.WriteString(f.lines())
		case f.Level == Warn && f.Repair != startFilter:
			if facts[f.label()] == nil {
				areas = append(areas, f.label())
			}
			facts[f.label()] = append(facts[f.label()], f.fact())
			warnings++
		}
	}
	if fs.Count(Fail) == 0 {
		b.WriteString("The setup is ready.\n")
	}
	if warnings > 0 {
		fmt.Fprintf(&b, "Review %s before production; `%s` has the details:\n", counted(warnings, "warning"), details)
	}
	for _, area := range areas {
		fmt.Fprintf(&b, "  %s: %s\n", area, strings.Join(facts[area], ", "))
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
