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
	for _, environ := range [][]string{nil, all[:2]} {
		o = call{environ: environ}.run(t, "config", "check")
		require.Equal(t, exitDone, o.code, o.stderr)
		require.Contains(t, o.stdout, "ok: dedup.yaml;")
		require.Equal(t, "using ./dedup.yaml\n", o.stderr)
	}

	// What works without the file does not read it.
	o = call{environ: all}.run(t, "config", "check")
	require.Contains(t, o.stdout, "ok: no file;")
	require.Contains(t, o.stderr, "not read")
	o = call{}.run(t, "config", "show")
	require.NotContains(t, o.stdout, "group: local")
	require.Contains(t, o.stderr, "not read")

	require.NoError(t, os.WriteFile(localFile, []byte(services+"flows: [{match: 'a:b', window: 17d, extractors: [content]}]\n"), 0o600))
	require.Contains(t, call{}.run(t, "config", "flow", "a:b").stdout, "17d")
	require.Contains(t, call{}.run(t, "key", "--scope", "a:b", localFile).stdout, "content:sha256:")
	require.NotContains(t, call{environ: all}.run(t, "config", "flow", "a:b").stdout, "17d")
	require.Regexp(t, "not in force.*dedup run -c dedup.yaml", call{environ: all}.run(t, "config", "check", "-q").stderr)
	require.NotContains(t, call{}.run(t, "config", "show").stderr, "not in force", "dedup run would read the file")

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

//nolint:paralleltest // changes the working directory
func TestUnreadRulesStopCommandsThatWrite(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("keys.csv", nil, 0o600))
	exported := call{environ: []string{"DEDUP_POSTGRES_URL=postgres://u@127.0.0.1:1/d"}}
	commands := [][]string{
		{"config", "activate"},
		{"config", "activate", "--dry-run"},
		{"import", "--documents", ".", "--scope", "acme:as2"},
		{"import", "keys.csv", "--reason", "why"},
		{"import", ".", "--reason", "why"},
	}
	for _, file := range []string{
		"preset: hub",
		"preset: auto",
		"flows: [{match: '*:*', window: 17d}]",
		"topics: {scopes: {orders: 'acme:orders'}}",
		"topics: {intake: 'intake.{raw}'}",
		"preset: hub\nlog: {level: loud}",
	} {
		require.NoError(t, os.WriteFile(localFile, []byte(file), 0o600))
		for _, args := range commands {
			o := exported.run(t, args...)
			require.Equal(t, exitUsage, o.code, file)
			require.Regexp(t, "-c dedup.yaml.*-c /dev/null", o.stderr, file)
		}
	}

	require.NoError(t, os.WriteFile(localFile, []byte("preset: hub\nlog: {level: debug}"), 0o600))
	for name, p := range map[string]*program{
		"the same rules":   {environ: append([]string{"DEDUP_PRESET=hub"}, exported.environ...)},
		"a chosen file":    {environ: exported.environ, configFile: os.DevNull},
		"the file is read": {},
	} {
		require.False(t, p.hasUnreadRules("postgres.url"), name)
	}
}
