package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRunReportsAllConfigurationErrorsBeforeItConnects(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	bad := filepath.Join(dir, "bad.yaml")
	require.NoError(t, os.WriteFile(bad, []byte(`kafka: {brokers: ["127.0.0.1:1"], sesion_timeout: 6s}
redis: {addrs: ["127.0.0.1:1"]}
postgres: {url: "postgres://app:very-secret@127.0.0.1:1/x", lock_timeout: 5 minutes}
processor: {sessions: 65}
topics: {raw: '^clean\.(.+)$'}
flows:
  - {match: "acme:*", window: "60 days"}
`), 0o600))
	r := call{}.run(t, "run", "-c", bad)
	require.Equal(t, 2, r.code, r.stderr)
	require.Empty(t, r.stdout)
	for line, field := range map[int]string{1: "sesion_timeout", 3: "postgres.lock_timeout", 4: "processor.sessions", 5: "topics.clean", 7: "flows[0].window"} {
		require.Regexp(t, fmt.Sprintf(`bad\.yaml:%d: .*%s`, line, regexp.QuoteMeta(field)), r.stderr)
	}
	require.Contains(t, r.stderr, "60 days")
	require.NotContains(t, r.stderr, "very-secret")

	r = call{}.run(t, "run", "-c", filepath.Join(dir, "none.yaml"))
	require.Equal(t, 2, r.code, r.stderr)
	require.Contains(t, r.stderr, "none.yaml")
	require.Equal(t, 2, call{}.run(t, "run", "--no-such-flag", "-c", bad).code)
}

func TestServeNamesTheWrongLineOfATokensFile(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	require.NoError(t, os.WriteFile(file, []byte("tokens:\n  - {name: a}\n"), 0o600))
	r := call{environ: append(unreachableServices(), "DEDUP_HTTP_TOKENS_FILE="+file)}.run(t, "serve")
	require.Equal(t, 2, r.code, r.stderr)
	require.Contains(t, r.stderr, file+":2: tokens[0]: needs sha256")
}

// The signal would end a process that does not expect it.
func TestLeaveIsSentToFiltersOnly(t *testing.T) {
	t.Parallel()
	other := exec.CommandContext(t.Context(), "sleep", "3600")
	require.NoError(t, other.Start())
	t.Cleanup(func() { _ = other.Wait() }) // the end of the test has killed it

	for pid, says := range map[string]string{
		"0": "write the process id", strconv.Itoa(other.Process.Pid): "that process is", "999999999": "there is no such process",
	} {
		r := call{}.run(t, "run", "--leave", pid)
		require.Equal(t, 1, r.code, r.stderr)
		require.Contains(t, r.stderr, "--leave "+pid)
		require.Contains(t, r.stderr, says)
	}
	require.Equal(t, 2, call{}.run(t, "run", "--leave", "dedup").code)
}
