package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/testwrap"
)

func TestSplitNamesEachKindOfPart(t *testing.T) {
	t.Parallel()
	file := testwrap.NamedZIP(1, "R1.xml", testwrap.Invoice(1, "A"), "R1.txt", "hours", "R2.xml", testwrap.Invoice(2, "A"),
		"index.csv", "a;b", "notes.a b", "text")
	o := call{stdin: []byte(file)}.run(t, "split", "-", "--out", t.TempDir())

	var extensions []string
	for name := range strings.Lines(o.stdout) {
		extensions = append(extensions, filepath.Ext(strings.TrimSpace(name)))
	}
	require.ElementsMatch(t, []string{".zip", ".xml", ".csv", ".dat"}, extensions, o.stderr)
	require.Contains(t, o.stderr, `"index.csv"`)
}

func TestSplitWritesAllPartsOrNone(t *testing.T) {
	t.Parallel()
	const unb, one, two = "UNB+UNOC:3+A+B+261201:0815+7'", "UNH+1+INVOIC'BGM+380+1'UNT+3+1'", "UNH+2+INVOIC'BGM+380+2'UNT+3+2'"
	const batch = unb + one + two + "UNZ+2+7'"
	file, dir := filepath.Join(t.TempDir(), "in.edi"), filepath.Join(t.TempDir(), "out")
	run := func(content string, code int) map[string]string {
		t.Helper()
		require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
		o := call{}.run(t, "split", file, "--out", dir)
		require.Equal(t, code, o.code, o.stderr)
		entries, err := os.ReadDir(dir)
		require.NoError(t, err)
		written := map[string]string{}
		for _, e := range entries {
			text, err := os.ReadFile(filepath.Join(dir, e.Name()))
			require.NoError(t, err)
			written[e.Name()] = string(text)
		}
		return written
	}
	parts := map[string]string{"in.1-of-2.edi": unb + one + "UNZ+1+7'", "in.2-of-2.edi": unb + two + "UNZ+1+7'"}
	require.Equal(t, parts, run(batch, 0))
	require.Equal(t, parts, run(batch, 0), "repeated")
	require.Equal(t, parts, run(strings.Replace(batch, "380+2", "380+3", 1), 1), "another file of that name")
	for content, code := range map[string]int{unb + one + two: 1, unb + one + "UNZ+1+7'\n\n": 0, "{}": 0} {
		require.NoError(t, os.RemoveAll(dir))
		require.Equal(t, map[string]string{"in.edi": content}, run(content, code))
	}

	xml := testwrap.Invoice(1, "A")
	pdf := testwrap.FacturX(1, testwrap.Invoice(2, "A"))
	archive := testwrap.NamedZIP(1, "../a", xml, "b/c", pdf)
	require.NoError(t, os.RemoveAll(dir))
	require.Equal(t, map[string]string{"in.1-of-2.xml": xml, "in.2-of-2.pdf": pdf}, run(archive, 0))
	require.NoError(t, os.RemoveAll(dir))
	require.Equal(t, map[string]string{"in.edi": archive[:100]}, run(archive[:100], 1))
}
