package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

// configured is a file with two rules, in a folder of its own.
func configured(t *testing.T) (file string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "dedup.yaml")
	require.NoError(t, os.WriteFile(file, []byte(`kafka: {brokers: ["k:9092"]}
redis: {addrs: ["r:6379"], password: hunter2}
postgres: {url: "postgres://dedup_app:hunter2@127.0.0.1:1/dedup"}
flows:
  - {match: "acme:edifact", key: "edifact:40*", window: 1d, with_date: true}
  - {match: "acme:{as2,sftp}", namespace: b2b}
`), 0o600))
	return file
}

func TestConfigCheck(t *testing.T) {
	t.Parallel()
	file := configured(t)
	c := call{environ: []string{"DEDUP_LOG_LEVEL=debug", "DEDUP_CONFIG=" + file, "DEDUP_KAFKA_BROKER=x"}}
	o := c.run(t, "config", "check")
	ok, topicLines, _ := strings.Cut(o.stdout, "\n")
	require.Regexp(t, `^  any topic of \^raw-ingest.*: ID from dedup-key.* to clean\.\$1\n$`, topicLines)

	o.stdout = ok
	require.Equal(t, outcome{
		0, "ok: " + file + "; from the environment: DEDUP_LOG_LEVEL; custom rules: 2",
		"warning: DEDUP_KAFKA_BROKER: ignored: no setting has this name\n",
	}, o)

	others, topicsJSON, _ := strings.Cut(c.run(t, "config", "check", "-o", "json").stdout, `"topics"`)
	require.JSONEq(t, `{"file":"`+file+`","variables":["DEDUP_LOG_LEVEL"],"rules":2,"builtinRules":true,"topics":0}`, others+`"topics":0}`)
	require.Contains(t, topicsJSON, `"clean.$1"`)

	o = call{environ: []string{"DEDUP_POSTGRES_POOL_MAX=2"}}.run(t, "config", "check", "-c", file)
	require.Equal(t, outcome{2, "", "DEDUP_POSTGRES_POOL_MAX: postgres.pool.max: \"2\": must be at least processor.sessions + 2 (3)\n"}, o)
	o = call{}.run(t, "config", "check")
	require.Equal(t, exitUsage, o.code)
	require.Equal(t, 2, strings.Count(o.stderr, ": must be set, here or in DEDUP_"))
}

// TestConfigShowLoadsAgain: what show prints is a configuration that check finds
// right, from the defaults too once the required keys are set.
func TestConfigShowLoadsAgain(t *testing.T) {
	t.Parallel()
	file := configured(t)
	o := call{environ: []string{"DEDUP_PROCESSOR_SESSIONS=2"}}.run(t, "config", "show", "-c", file)
	require.Equal(t, exitDone, o.code, o.stderr)
	require.NotContains(t, o.stdout, "hunter2")
	require.Regexp(t, `(?m)^  sessions: 2 +# DEDUP_PROCESSOR_SESSIONS$`, o.stdout)
	again := filepath.Join(t.TempDir(), "again.yaml")
	require.NoError(t, os.WriteFile(again, []byte(o.stdout), 0o600))
	require.Equal(t, exitDone, call{}.run(t, "config", "check", "-c", again).code)

	o = call{environ: []string{"DEDUP_LOG_LEVEL=loud"}}.run(t, "config", "show", "--defaults")
	require.Equal(t, exitDone, o.code, "reads nothing")
	require.NoError(t, os.WriteFile(again, []byte(o.stdout), 0o600))
	require.Equal(t, exitUsage, call{}.run(t, "config", "check", "-c", again).code)
	o = call{environ: []string{
		"DEDUP_KAFKA_BROKERS=k:9092", "DEDUP_REDIS_ADDRS=r:6379", "DEDUP_POSTGRES_URL=postgres://dedup_app@127.0.0.1:1/dedup",
	}}.run(t, "config", "check", "-c", again)
	require.Equal(t, exitDone, o.code, o.stderr)
}

func TestConfigShowJSON(t *testing.T) {
	t.Parallel()
	file := configured(t)
	o := call{environ: []string{"DEDUP_REDIS_ADDRS=a:1,b:2"}}.run(t, "config", "show", "-c", file, "-o", "json")
	require.NotContains(t, o.stdout, "hunter2")
	var s shown
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &s))
	byKey := map[string]shownKey{}
	for _, k := range s.Keys {
		byKey[k.Key] = k
	}
	require.Equal(t, shownKey{Key: "redis.addrs", Value: []any{"a:1", "b:2"}, From: "DEDUP_REDIS_ADDRS"}, byKey["redis.addrs"])
	require.True(t, byKey["postgres.url"].Required)
	require.Equal(t, shownKey{Key: "redis.password", Value: "", From: file + ":2", Hidden: true}, byKey["redis.password"])
	require.Equal(t, "postgres://dedup_app@127.0.0.1:1/dedup", byKey["postgres.url"].Value)
	require.Equal(t, "default", byKey["kafka.group"].From)
	require.Equal(t, file+":5", s.Flows[0].From)
	require.Equal(t, map[string]any{"match": "acme:{as2,sftp}", "namespace": "b2b"}, s.Flows[1].Settings)
	require.Equal(t, "built in", s.Flows[2].From)
	o = call{}.run(t, "config", "show", "--defaults", "-o", "json")
	require.Contains(t, o.stdout, `"meaning": "Consumer group`)
}

func TestConfigFlow(t *testing.T) {
	t.Parallel()
	file := configured(t)
	o := call{}.run(t, "config", "flow", "acme:edifact", "-c", file)
	require.Equal(t, exitDone, o.code, o.stderr)
	require.Contains(t, o.stderr, "the active ones could not be read")
	require.Regexp(t, `(?m)^window +1d +edifact:40\* +`+file+`:5 +flows\[0\] acme:edifact$`, o.stdout)
	require.Regexp(t, `(?m)^window +60d +edifact:\* +built in +\*:\*$`, o.stdout)
	require.Regexp(t, `(?m)^window +30d +\* +built in +\*:\*$`, o.stdout)

	o = call{}.run(t, "config", "flow", "acme:sftp", "--key", "edifact:4098765000014:14/4012345000023:14/77001", "-c", file)
	require.Equal(t, exitDone, o.code, o.stderr)
	require.Contains(t, o.stdout, "ledger scope acme:b2b\n")
	require.Equal(t, 1, strings.Count(o.stdout, "\nwindow "))
	require.Regexp(t, `(?m)^namespace +b2b +\* +`+file+`:6 +flows\[1\] `, o.stdout)

	var f client.Flow
	o = call{}.run(t, "config", "flow", "acme:x", "--key", "4711", "-o", "json")
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &f))
	require.Equal(t, "hdr:4711", f.Key)
	require.Len(t, f.Settings, 29)

	long := "hl7:" + strings.Repeat("LAB", 70) + "/HIS/ORU/1"
	o = call{}.run(t, "config", "flow", "acme:x", "--key", long, "-o", "json")
	require.NoError(t, json.Unmarshal([]byte(o.stdout), &f))
	require.Equal(t, long, f.Key, "globs see the full key")

	o = call{environ: []string{"DEDUP_BUILTIN_RULES=false"}}.run(t, "config", "flow", "acme:as2")
	require.Equal(t, exitFailed, o.code)
	require.Contains(t, o.stderr, "acme:as2: no rule matches this flow and builtin_rules is false: its records are INVALID flow.unknown")
	for args, want := range map[string]string{
		"config flow":                   "expected one TENANT:FLOW, got 0 arguments",
		"config flow acme":              `"acme": write TENANT:FLOW`,
		"config flow acme:as2 --key= ":  `--key "": invalid key (header.empty_key)`,
		"config shwo":                   "did you mean show",
		"config flow a:b -c /nowhere/x": "/nowhere/x: no such file or directory",
	} {
		o = call{}.run(t, strings.Fields(args)...)
		require.Equal(t, exitUsage, o.code, args)
		require.Contains(t, o.stderr, want)
	}
}

func TestConfigEnv(t *testing.T) {
	t.Parallel()
	c := call{environ: []string{"DEDUP_REDIS_PASSWORD=hunter2", "DEDUP_LOG_LEVEL=debug", "DEDUP_POSTGRES_URL=postgres://u:hunter2@h/d", "DEDUP_HTTP_LISTEN="}}
	o := c.run(t, "config", "env")
	require.Equal(t, exitDone, o.code, o.stderr)
	require.NotContains(t, o.stdout, "hunter2")
	for _, line := range []string{
		`DEDUP_REDIS_PASSWORD +\*\*\* \(not shown\)`, `DEDUP_LOG_LEVEL +info +"debug"`, `DEDUP_HTTP_LISTEN +:8080 +""`,
		`DEDUP_KAFKA_BROKERS +must be set *`, `DEDUP_OTEL_SAMPLE_RATIO +0 *`, `DEDUP_CONFIG *`,
	} {
		require.Regexp(t, `(?m)^`+line+`$`, o.stdout)
	}
	var all []variable
	require.NoError(t, json.Unmarshal([]byte(c.run(t, "config", "env", "-o", "json").stdout), &all))
	for _, v := range all {
		require.Equal(t, v.Name == "DEDUP_REDIS_PASSWORD" || v.Name == "DEDUP_LOG_LEVEL" || v.Name == "DEDUP_POSTGRES_URL" || v.Name == "DEDUP_HTTP_LISTEN", v.Set, v.Name)
	}
}

// TestRawPatternMatchesAnOutput: no misuse of the command, but a start that is refused.
func TestRawPatternMatchesAnOutput(t *testing.T) {
	t.Parallel()
	file := "DEDUP_CONFIG=" + configured(t)
	for _, loop := range []string{"DEDUP_TOPICS_CLEAN=raw-ingest.x.$1", "DEDUP_TOPICS_DUPLICATES=raw-ingest.{tenant}", "DEDUP_TOPICS_DEAD_LETTER=raw-ingest.dead"} {
		o := call{environ: []string{file, loop}}.run(t, "run")
		require.Equal(t, exitFailed, o.code, o.stderr)
		require.Regexp(t, `^.*topics\.raw.* match.*\n$`, o.stderr)
		require.Equal(t, exitUsage, call{environ: []string{file, loop, "DEDUP_LOG_LEVEL=loud"}}.run(t, "run").code)
	}
}
