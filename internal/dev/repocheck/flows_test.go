package repocheck

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/rules"
)

// TestFlowSettingsPage generates the settings of a rule, with their defaults, and the built-in rules.
func TestFlowSettingsPage(t *testing.T) {
	t.Parallel()
	const source = "internal/dev/repocheck/testdata/flow-settings.txt"
	meanings := readNotes(t, source)
	builtin := rules.Builtin()
	fallback := len(builtin) - 1 // it sets everything but key

	var page strings.Builder
	page.WriteString(generatedHead("Flow settings", "`internal/keys/rules` and `"+source+"`") +
		"These are the settings of a rule under `flows`. [Configuration](../engineer/write-settings-and-rules.md#rules) says how rules combine, and which settings make keys.\n\n" +
		"| Setting | Default | Meaning |\n| --- | --- | --- |\n")
	for _, s := range slices.Concat([]rules.Text{{Name: "match"}, {Name: "key"}}, builtin[fallback].Texts()[1:]) {
		require.NotEmpty(t, meanings[s.Name], "%s needs a line in %s", s.Name, source)
		fmt.Fprintf(&page, "| `%s` | %s | %s |\n", s.Name, quotedValue(s), meanings[s.Name])
		delete(meanings, s.Name)
	}
	require.Empty(t, meanings, "no such settings")

	page.WriteString("\n## Built-in rules\n\nThese rules apply after yours, and before the defaults above.\n\n| Match | Key | Sets |\n| --- | --- | --- |\n")
	for i := range fallback {
		var key string
		var sets []string
		for _, s := range builtin[i].Texts()[1:] {
			if s.Name == "key" {
				key = quotedValue(s)
			} else {
				sets = append(sets, s.Name+" "+quotedValue(s))
			}
		}
		fmt.Fprintf(&page, "| `%s` | %s | %s |\n", builtin[i].Match.Value, key, strings.Join(sets, ", "))
	}
	requireMade(t, "docs/reference/flows.md", page.String())
}

func quotedValue(s rules.Text) string {
	switch {
	case len(s.Items) > 0:
		return "`[" + strings.Join(s.Items, ", ") + "]`"
	case s.Value != "":
		return "`" + s.Value + "`"
	}
	return ""
}
