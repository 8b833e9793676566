//go:build long

package integration

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// pageCommand is a command of a page, and the output that the page shows for it, if any.
type pageCommand struct {
	line, shown string
	sql         bool
}

// page is a page of the manual.
type page struct {
	blocks []pageCommand
	inline []string // commands in its sentences and tables
	yaml   []string
}

var (
	codeBlock     = regexp.MustCompile("(?ms)^( *)```(\\w+)\n(.*?)\n *```(?:\n\n *```text\n(.*?)\n *```)?")
	shellCommand  = regexp.MustCompile(`(?m)^.*<<'END'\n(?s:.*?)\nEND$|^(?:.*\\\n)*.+$`)
	inlineCommand = regexp.MustCompile("`((?:dedup|kafka-[a-z-]+\\.sh|curl|pg_dump|pg_restore|kubectl|docker|helm) [^`]+)`")
)

// readPage takes a path from the docs folder, without .md.
func readPage(t *testing.T, name string) (p page) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../docs", name+".md"))
	require.NoError(t, err)
	for _, block := range codeBlock.FindAllStringSubmatch(string(text), -1) {
		unindent := func(s string) string { return strings.ReplaceAll("\n"+s, "\n"+block[1], "\n")[1:] }
		switch code := unindent(block[3]); block[2] {
		case "sh":
			for _, line := range shellCommand.FindAllString(code, -1) {
				p.blocks = append(p.blocks, pageCommand{line: line})
			}
			p.blocks[len(p.blocks)-1].shown = unindent(block[4])
		case "console":
			for _, step := range strings.Split("\n"+code, "\n$ ")[1:] {
				line, shown, _ := strings.Cut(step, "\n")
				p.blocks = append(p.blocks, pageCommand{line: line, shown: shown})
			}
		case "sql":
			p.blocks = append(p.blocks, pageCommand{line: code, sql: true})
		case "yaml", "yml":
			p.yaml = append(p.yaml, code+"\n")
		}
	}
	for _, m := range inlineCommand.FindAllStringSubmatch(codeBlock.ReplaceAllString(string(text), ""), -1) {
		p.inline = append(p.inline, m[1])
	}
	return p
}

// varying matches what differs between runs: times, IDs, rates, and offsets in the output
// topics, which count transaction markers.
var varying = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z|[0-9a-f]{8}-[0-9a-f-]{27}|in [\d.]+ s, \d+/s|duplicates/\d+/\d+|clean\.\w+(/\d+/\d+| +\d+ +\d+ +\d+)`)

// unprinted returns the shown lines that the output lacks.
func unprinted(shown, output string) (lines []string) {
	plain := func(s string) string { return strings.Join(strings.Fields(varying.ReplaceAllString(s, "?")), " ") }
	for line := range strings.SplitSeq(shown, "\n") {
		if line != "…" && !strings.Contains(plain(output), plain(line)) {
			lines = append(lines, line)
		}
	}
	return lines
}

// commandLog holds the commands that the scenarios have run, as the pages spell them.
type commandLog struct {
	mu    sync.Mutex
	lines []string
}

func (l *commandLog) add(line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, line)
}

var placeholder = regexp.MustCompile(`^[A-Z]{3,}$`)

// covers reports whether a command that ran has the words of a mention, in their order.
func (l *commandLog) covers(mention string) bool {
	return slices.ContainsFunc(l.lines, func(line string) bool {
		rest := strings.Fields(mention)
		for word := range strings.FieldsSeq(line) {
			if len(rest) > 0 && (word == rest[0] || placeholder.MatchString(rest[0])) {
				rest = rest[1:]
			}
		}
		return len(rest) == 0
	})
}

// notFollowed matches the commands that TestGuides leaves out.
var notFollowed = regexp.MustCompile(strings.Join([]string{
	`^dedup init [a-z.]+ --id \S+( --schema-registry \S+)?$`,  // the tests of the recipes, in command_try_test.go
	`^dedup topics separate|--reason 'separate the tenants'$`, // command_tenants_test.go runs them from their page
	`^(helm|kubectl) `,                  // TestChartOnAnAPIServer has no kubelet, so it runs their equivalents
	`^connect-mirror-maker|site lost'$`, // TestSiteLossWithMirrorMaker
	`^dedup topics retire --recover$`,   // TestADeletedRawTopicWithExpiredOutputsWaitsForAnOperator
	`^docker `,                          // make long-docker
	`^(make|npm|go install|dedup demo)`, // .ci/run
	`^go test .* -bench `,               // the methods of the measurements
}, "|"))

// guides are the pages that the index lists above its reference, the libraries' manuals, the rare
// cases and the README.
func guides(t *testing.T) []string {
	t.Helper()
	index, err := os.ReadFile("../docs/README.md")
	require.NoError(t, err)
	listed, _, found := strings.Cut(string(index), "## Reference")
	require.True(t, found)
	names := []string{"../README", "../outbox/README", "../inbox/README", "operator/rare-cases"}
	for _, m := range regexp.MustCompile(`\]\(([a-z-]+/[a-z-]+)\.md\)`).FindAllStringSubmatch(listed, -1) {
		names = append(names, m[1])
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// requireComplete fails for each command of a guide that no scenario has run.
func (l *commandLog) requireComplete(t *testing.T) {
	t.Helper()
	var blocks, mentions int
	for _, name := range guides(t) {
		p := readPage(t, name)
		blocks, mentions = blocks+len(p.blocks), mentions+len(p.inline)
		for _, c := range p.blocks {
			if !slices.Contains(l.lines, c.line) && !notFollowed.MatchString(c.line) {
				t.Errorf("%s.md: no scenario runs %s", name, c.line)
			}
		}
		for _, mention := range p.inline {
			if !l.covers(mention) && !notFollowed.MatchString(mention) {
				t.Errorf("%s.md: no scenario runs `%s`", name, mention)
			}
		}
	}
	t.Logf("%d commands in blocks and %d in sentences; %d were run", blocks, mentions, len(l.lines))
}
