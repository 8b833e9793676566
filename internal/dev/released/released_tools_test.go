//go:build tools

package released

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSchemaIsTheReleasesLastMigration(t *testing.T) {
	for _, r := range All() {
		dir := t.TempDir()
		require.NoError(t, r.Unpack(t.Context(), dir))
		files, err := os.ReadDir(filepath.Join(dir, "migrations", "sql"))
		require.NoError(t, err)
		require.Len(t, files, int(r.Schema), r)
	}
}

func TestProgramIsBuiltOnceAndNeedsHistory(t *testing.T) {
	origin, shallow := t.TempDir(), t.TempDir()
	git := func(dir string, args ...string) string {
		out, err := run(t.Context(), dir, nil, "git", append([]string{"-c", "user.name=test", "-c", "user.email=test@example.com"}, args...)...)
		require.NoError(t, err)
		return string(out)
	}
	commit := func(output string) {
		main := "package main\nimport \"fmt\"\nfunc main() { fmt.Print(\"" + output + "\") }\n"
		require.NoError(t, os.WriteFile(filepath.Join(origin, "cmd", "dedup", "main.go"), []byte(main), 0o600))
		git(origin, "add", ".")
		git(origin, "commit", "--no-gpg-sign", "-m", output)
	}
	git(origin, "init")
	require.NoError(t, os.MkdirAll(filepath.Join(origin, "cmd", "dedup"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(origin, "go.mod"), []byte("module dedupledger\n"), 0o600))
	commit("released")
	r := Release{Version: "1.0.0", Commit: git(origin, "log", "--pretty=format:%H")}
	commit("later")
	git(shallow, "clone", "--depth=1", "file://"+origin, ".")
	t.Chdir(filepath.Join(shallow, "cmd"))

	_, err := r.Program(t.Context())
	require.ErrorContains(t, err, "git fetch --unshallow")

	git(shallow, "fetch", "--unshallow")
	program, err := r.Program(t.Context())
	require.NoError(t, err)

	require.NoError(t, os.RemoveAll(filepath.Join(shallow, ".git")))
	again, err := r.Program(t.Context())
	require.NoError(t, err, "the second call builds nothing")
	require.Equal(t, program, again)
	out, err := run(t.Context(), "", nil, program, "version")
	require.NoError(t, err)
	require.Equal(t, "released", string(out))
}
