package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestTryRefusesBadArguments(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"orders":                           "--kafka",
		"inbxo":                            "no file or folder",
		"a,b":                              "not a topic name",
		"orders --id id":                   "did you mean /id?",
		"orders --limit -1":                "--limit",
		"orders --since yesterday":         "--since",
		"orders --window 1000d":            "--window",
		"orders --id /id --against new":    "omit --id",
		"orders --schema-registry ftp://a": "--schema-registry",
		"orders --set log.level=loud":      "dedup try: log.level",
		"orders --kafka 127.0.0.1:1 --against none": "none: no such file",
	} {
		o := call{}.run(t, strings.Fields("try "+args)...)
		require.Equal(t, exitUsage, o.code, args)
		require.Contains(t, o.stderr, want, args)
	}
}

func TestTryUsesTheScopesOfItsConfiguration(t *testing.T) {
	t.Parallel()
	const hub = "raw-ingest.edi"
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, hub, "duplicates"))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	kafka, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	require.NoError(t, err)
	t.Cleanup(kafka.Close)
	for _, topic := range []string{hub, "duplicates"} {
		for _, scope := range []string{"acme:edi", "beta:edi", "acme:edi"} {
			require.NoError(t, kafka.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte(scope), Value: []byte(interchange)}).FirstErr())
		}
	}
	current, other := filepath.Join(t.TempDir(), "current.yaml"), filepath.Join(t.TempDir(), "new.yaml")
	require.NoError(t, os.WriteFile(current, []byte("log: {level: info}"), 0o600))
	require.NoError(t, os.WriteFile(other, []byte("flows: [{match: 'acme:*', extractors: [as2]}]"), 0o600))
	try := func(args ...string) (report struct {
		Verdicts map[string]int
		Against  struct{ Changed int }
	},
	) {
		o := call{}.run(t, append([]string{"try", "-o", "json", "--kafka", cluster.ListenAddrs()[0]}, args...)...)
		require.Equal(t, exitDone, o.code, o.stderr)
		require.NoError(t, json.Unmarshal([]byte(o.stdout), &report))
		return report
	}
	require.Equal(t, map[string]int{"NEW": 2, "SEEN": 1, "DRIFT": 0, "INVALID": 0}, try(hub).Verdicts)
	require.Equal(t, 2, try(hub, "--id", "content", "-c", current).Verdicts["NEW"], "tenants stay apart")
	require.Equal(t, 1, try("duplicates").Verdicts["NEW"], "any other topic is one scope")
	require.Equal(t, 2, try(hub, "-c", current, "--against", other).Against.Changed)
}
