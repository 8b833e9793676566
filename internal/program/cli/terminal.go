package cli

import (
	"fmt"
	"io"
	"regexp"
	"slices"
)

// hiddenControl matches the C1 controls, which terminals obey, and the characters that reorder
// or break a line. The API refuses only ASCII controls, and JSON escapes only those.
var hiddenControl = regexp.MustCompile(`[\x{7f}-\x{9f}\x{61c}\x{200e}\x{200f}\x{2028}-\x{202e}\x{2066}-\x{2069}]`)

// terminalSafe spells hidden controls as \u202e. In JSON, that is the same value. Each write
// must hold whole characters.
type terminalSafe struct{ io.Writer }

func (w terminalSafe) Write(text []byte) (int, error) {
	if !slices.ContainsFunc(text, func(b byte) bool { return b >= 0x7f }) {
		return w.Writer.Write(text)
	}
	_, err := w.Writer.Write(hiddenControl.ReplaceAllFunc(text, func(control []byte) []byte {
		return fmt.Appendf(nil, `\u%04x`, []rune(string(control))[0])
	}))
	if err != nil {
		return 0, err
	}
	return len(text), nil
}
