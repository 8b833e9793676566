package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInitRefusesBadArguments(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "dedup.yaml")
	for args, want := range map[string]string{
		"--redis cache":                          "does not exist yet, so give --kafka, --postgres",
		"orders --id id":                         "did you mean /id?",
		"orders --id cloudevents,record-key":     "leave it out",
		"orders --into clean.a":                  "--into needs --id",
		"orders --id /id --tenant shop":          "--tenant: say where",
		"orders --id /id --flow a:b":             "--flow: write",
		"--scope a:sftp":                         "--scope needs",
		"raw-ingest.a --scope a":                 "not tenant:flow",
		"--id /id":                               "--id needs a topic",
		"orders --window 1d":                     "--window needs --id",
		"orders --scope-from key":                "--scope-from needs --id",
		"orders --id /id --scope-from tenant":    "write key",
		"orders --id /id --scope-from topic":     "--tenant none",
		"orders --id debezium --scope-from key":  "uses the record key",
		"--kafka http://a":                       "--kafka: write host:port",
		"--kafka a:99999":                        "--kafka: write host or host:port",
		"--kafka SASL_SSL://a":                   "--kafka: give the login with --set",
		"--kafka me:hunter2@a":                   "--kafka: give the login with --set",
		"--redis redis://:hunter2@a/3":           "--redis: only database 0",
		"--redis a:6380,password=hunter2":        "--redis: write host or host:port",
		"--postgres me:hunter2@db":               "--postgres: write postgres://",
		"--postgres mysql://me:hunter2@db/x":     "--postgres: write postgres://",
		"--postgres-owner me:1/hunter2@db/dedup": "--postgres-owner: write postgres://",
		"--set hunter2":                          "--set: write KEY=VALUE",
		"--set redis.pass=hunter2":               `--set: unknown setting "redis.pass"`,
	} {
		o := call{}.run(t, append(strings.Fields("init "+args), "-c", file)...)
		require.Equal(t, exitUsage, o.code, args)
		require.Contains(t, o.stderr, want, args)
		require.NotContains(t, o.stderr, "hunter2", args)
		require.NoFileExists(t, file)
	}
}
