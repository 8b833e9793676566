package cli

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

//nolint:paralleltest // changes the working directory
func TestLocalFile(t *testing.T) {
	t.Chdir(t.TempDir())
	o := call{}.run(t, "config", "check")
	require.Equal(t, exitUsage, o.code)
	require.NotContains(t, o.stderr, localFile)

	const services = "kafka: {brokers: [k:9092], group: local}\nredis: {addrs: [r:6379]}\npostgres: {url: 'postgres://u@127.0.0.1:1/d'}\n"
	require.NoError(t, os.WriteFile(localFile, []byte(services), 0o600))
	all := []string{"DEDUP_KAFKA_BROKERS=k:9092", "DEDUP_REDIS_ADDRS=r:6379", "DEDUP_POSTGRES_URL=postgres://u@127.0.0.1:1/d"}
	for _, environ := range [][]string{nil, all[:2], all} {
		o = call{environ: environ}.run(t, "config", "check")
		require.Equal(t, exitDone, o.code, o.stderr)
		require.Contains(t, o.stdout, "ok: dedup.yaml;")
		require.Equal(t, "using ./dedup.yaml\n", o.stderr)
	}

	require.Contains(t, call{environ: all}.run(t, "config", "check", "-c", os.DevNull).stdout, os.DevNull)
	require.Contains(t, call{environ: all}.run(t, "config", "show").stdout, "group: local")
	require.Contains(t, call{environ: []string{"DEDUP_KAFKA_GROUP=exported"}}.run(t, "config", "show").stdout, "group: exported")

	require.NoError(t, os.WriteFile(localFile, []byte(services+"flows: [{match: 'a:b', window: 17d, extractors: [content]}]\n"), 0o600))
	require.Contains(t, call{}.run(t, "config", "flow", "a:b").stdout, "17d")
	require.Contains(t, call{}.run(t, "key", "--scope", "a:b", localFile).stdout, "content:sha256:")
	require.Contains(t, call{environ: all}.run(t, "config", "flow", "a:b").stdout, "17d")

	// A named file is never replaced or completed.
	require.NoError(t, os.WriteFile("other.yaml", []byte("log: {level: debug}\n"), 0o600))
	for _, o := range []outcome{call{}.run(t, "config", "check", "-c", "other.yaml"), call{environ: []string{"DEDUP_CONFIG=other.yaml"}}.run(t, "config", "check")} {
		require.Equal(t, exitUsage, o.code)
		require.NotContains(t, o.stderr, localFile)
	}

	require.NoError(t, os.WriteFile(localFile, []byte(services+"log: {level: loud}\n"), 0o600))
	o = call{}.run(t, "config", "check")
	require.Equal(t, exitUsage, o.code)
	require.Contains(t, o.stderr, "dedup.yaml:4: log.level")
}
