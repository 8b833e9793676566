package cli

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
)

var updateReference = flag.Bool("update", false, "rewrite docs/reference/cli.md from the help texts")

const (
	referenceFile    = "../../../docs/reference/cli.md"
	referenceCommand = "make generate"
)

func TestReference(t *testing.T) {
	t.Parallel()
	var page strings.Builder
	fmt.Fprintf(&page, "# Command reference\n\nGenerated from the help texts by `%s`.\n\n", referenceCommand)
	fmt.Fprintf(&page, "```help\n%s```\n", call{}.run(t, "--help-all").stdout)
	writeReference(&page, newRoot(&program{}))
	if *updateReference {
		require.NoError(t, os.WriteFile(referenceFile, []byte(page.String()), 0o600))
	}
	stored, err := os.ReadFile(referenceFile)
	require.NoError(t, err)
	require.Equal(t, page.String(), string(stored), "docs/reference/cli.md is out of date; run: %s", referenceCommand)
}

// writeReference writes a section for every command below parent. Help is plain
// text, so it goes into a code block.
func writeReference(page *strings.Builder, parent *cobra.Command) {
	for _, c := range parent.Commands() {
		if !c.IsAvailableCommand() {
			continue
		}
		level := strings.Repeat("#", len(strings.Fields(c.CommandPath())))
		fmt.Fprintf(page, "\n%s %s\n\n```help\n", level, c.CommandPath())
		if strings.TrimSuffix(c.UseLine(), " [flags]") != c.CommandPath() { // otherwise it repeats the heading
			fmt.Fprintf(page, "Usage: %s\n\n", c.UseLine())
		}
		fmt.Fprintln(page, cmp.Or(c.Long, c.Short))
		if flags := c.LocalFlags().FlagUsages(); flags != "" {
			fmt.Fprintf(page, "\nFlags:\n%s", flags)
		}
		if !c.HasSubCommands() && strings.TrimSpace(c.Example) != c.CommandPath() {
			fmt.Fprintf(page, "\nExamples:\n%s\n", c.Example)
		}
		page.WriteString("```\n")
		writeReference(page, c)
	}
}
