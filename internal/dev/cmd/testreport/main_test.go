package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

func TestEveryKindOfFailureIsShownAndCounted(t *testing.T) {
	t.Parallel()
	file := func(tests string) *fstest.MapFile {
		return &fstest.MapFile{Data: []byte("package p\nimport \"testing\"\n" + tests)}
	}
	cmd := exec.CommandContext(t.Context(), "go", "test", "-json", "-vet=off", "./...")
	cmd.Dir = t.TempDir()
	require.NoError(t, os.CopyFS(cmd.Dir, fstest.MapFS{
		"go.mod": {Data: []byte("module m\n")},
		"mixed/a_test.go": file(`func TestGood(t *testing.T) { t.Run("a", func(t *testing.T) { t.Log("chatter") }) }
			func TestBad(t *testing.T) { t.Run("a", func(t *testing.T) { t.Fatal("wrong verdict") }) }`),
		"broken/a_test.go":  file(`func TestX(t *testing.T) { undeclared() }`),
		"crashed/a_test.go": file(`func TestX(t *testing.T) { go panic("in a goroutine"); select {} }`),
	}))
	events, err := cmd.Output()
	require.Error(t, err)

	var out, names strings.Builder
	r := report{out: &out, names: &names, packages: 3}
	require.NoError(t, r.read(bytes.NewReader(events)))
	for _, shown := range []string{"wrong verdict", "undeclared", "in a goroutine", "[3/3] FAIL"} {
		require.Contains(t, out.String(), shown)
	}
	_, end, _ := strings.Cut(out.String(), "slowest tests:")
	require.Contains(t, end, "wrong verdict")
	require.Contains(t, end, "in a goroutine")
	require.NotContains(t, out.String(), "chatter")
	require.Regexp(t, "\n1 passed, 3 failed\n$", out.String())
	require.Equal(t, "m/mixed TestGood\n", names.String())
}

func TestTheSlowestTestsAreListed(t *testing.T) {
	t.Parallel()
	var events, out bytes.Buffer
	pass := func(test string, seconds int) {
		fmt.Fprintf(&events, `{"Action": "pass", "Package": "p", "Test": %q, "Elapsed": %d}`, test, seconds)
	}
	for n := range 30 {
		pass(fmt.Sprint("Test", n), n)
	}
	pass("TestParent/parallel", 99)
	pass("TestParent", 0)

	r := report{out: &out, names: io.Discard}
	require.NoError(t, r.read(&events))
	require.Regexp(t, `:\n +99.0s p TestParent\n +29.0s p Test29\n(.*\n){17} +11.0s p Test11\n31 passed`, out.String())
}

func TestFailuresAreRepeatedAtTheEnd(t *testing.T) {
	t.Parallel()
	var events, out bytes.Buffer
	for line := range 2 * repeatedLines {
		fmt.Fprintf(&events, `{"Action": "output", "Package": "p", "Test": "TestBad", "Output": "line %d\n"}`, line)
	}
	started := strings.NewReader(`{"Action": "start", "Package": "p"}`)
	failed := strings.NewReader(`{"Action": "fail", "Package": "p", "Test": "TestBad"}`)

	r := report{out: &out, names: io.Discard}
	require.NoError(t, r.read(io.MultiReader(started, &events, failed)))
	_, end, _ := strings.Cut(out.String(), "slowest tests:")
	require.Contains(t, end, "p TestBad:\nline 0\n")
	require.Contains(t, end, fmt.Sprintf("line %d\n0 passed, 1 failed", repeatedLines-1))
}

func TestARunWithoutTestsFails(t *testing.T) {
	t.Parallel()
	r := report{out: io.Discard}
	require.ErrorContains(t, r.read(strings.NewReader("")), "no test ran")
}
