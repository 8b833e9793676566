package released

import (
	_ "embed"
	"strings"
)

//go:embed entrypoints.txt
var entryPoints string

// EntryPoints returns the signatures of the ledger's SQL functions that this release or an
// earlier one calls, by function name. They must never change. All other functions are steps,
// which may.
func (r Release) EntryPoints() map[string]string {
	signatures := map[string]string{}
	for section := range strings.SplitSeq(strings.TrimSpace(entryPoints), "\n\n") {
		heading, functions, _ := strings.Cut(section, "\n")
		if strings.HasPrefix(heading, "#") {
			continue
		}

		for line := range strings.Lines(functions) {
			name, _, _ := strings.Cut(line, "(")
			signatures[name] = strings.TrimSpace(line)
		}
		if heading == r.Version {
			break
		}
	}
	return signatures
}
