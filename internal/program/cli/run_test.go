package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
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
