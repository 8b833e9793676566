package files

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Quote makes a name safe for a terminal. One that is printable stays as it is.
func Quote(name string) string {
	if strings.ContainsFunc(name, func(r rune) bool { return r == utf8.RuneError || !strconv.IsPrint(r) }) {
		return strconv.Quote(name)
	}
	return name
}

// Counted writes "1 file" or "2 files".
func Counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

func (s Skipped) String() string { return Quote(s.File) + ": " + s.Cause }

func (s Source) String() string {
	switch name := Quote(s.File); {
	case s.Line > 0:
		return fmt.Sprintf("%s:%d", name, s.Line)
	case s.Parts > 0:
		return fmt.Sprintf("%s (%d of %d)", name, s.Part, s.Parts)
	default:
		return name
	}
}
