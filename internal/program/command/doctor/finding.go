package doctor

import (
	"fmt"
	"io"
	"strings"
)

// Level is a finding's severity.
type Level string

// The levels, spelled as they are printed.
const (
	OK   Level = "ok"
	Warn Level = "warn" // worth knowing, or fixing before it causes harm
	Fail Level = "FAIL" // something does not work, or could lose or double a message
)

// Finding is one line of the report.
type Finding struct {
	Level  Level  `json:"level"`
	Area   string `json:"area"`
	Text   string `json:"text"`
	Repair string `json:"repair,omitempty"` // command or sentence
}

// Findings are a report, in the order of the areas.
type Findings []Finding

func (fs *Findings) add(level Level, area, repair, format string, args ...any) {
	*fs = append(*fs, Finding{Level: level, Area: area, Text: fmt.Sprintf(format, args...), Repair: repair})
}

// orOK returns fs, or one OK finding if fs is empty.
func (fs Findings) orOK(area, format string, args ...any) Findings {
	if len(fs) > 0 {
		return fs
	}
	fs.add(OK, area, "", format, args...)
	return fs
}

// Count is how many findings have the level.
func (fs Findings) Count(l Level) (n int) {
	for i := range fs {
		if fs[i].Level == l {
			n++
		}
	}
	return n
}

// Summary is the last line: "2 failures, 1 warning".
func (fs Findings) Summary() string {
	return counted(fs.Count(Fail), "failure") + ", " + counted(fs.Count(Warn), "warning")
}

func counted(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// Print writes the report as text.
func (fs Findings) Print(w io.Writer) error {
	var b strings.Builder
	for i := range fs {
		b.WriteString(fs[i].lines())
	}
	return write(w, b.String()+fs.Summary()+"\n")
}

func (f *Finding) lines() string {
	const indent = "                 "
	text := fmt.Sprintf("%-5s %-10s %s\n", f.Level, f.label(), f.Text)
	if f.Repair != "" {
		text += indent + "repair: " + f.Repair + "\n"
	}
	return text
}

// label is the area as people read it. JSON keeps the released spelling.
func (f *Finding) label() string {
	if f.Area == areaWitness {
		return "cache"
	}
	return f.Area
}

func write(w io.Writer, report string) error {
	if _, err := io.WriteString(w, report); err != nil {
		return fmt.Errorf("printing the report: %w", err)
	}
	return nil
}
