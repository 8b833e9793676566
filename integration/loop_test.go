package integration

import (
	"regexp"
	"strings"
)

func loopLines(log string) (lines []string) {
	for line := range strings.Lines(log) {
		if regexp.MustCompile(`resends? in a loop|resent in a loop`).MatchString(line) {
			lines = append(lines, line)
		}
	}
	return lines
}
