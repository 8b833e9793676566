package integration

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

//suite:full
func TestInvoicesImportedByTheirKeysAreHeld(t *testing.T) {
	t.Parallel()
	b, env := newBundle(t, setup{Partitions: 1}), []string{"DEDUP_PRESET=hub"}
	list := filepath.Join(t.TempDir(), "keys.csv")
	importKey := func(file string, flags ...string) result {
		var k client.KeyReport
		require.NoError(t, json.Unmarshal([]byte(b.command(t, env, append([]string{"key", "-o", "jsonl", file}, flags...)...)), &k))
		line := fmt.Appendf(nil, "scope,key,sha256,first_seen\nacme:as2,%s,%s,%d\n", k.Key, k.SHA256, time.Now().AddDate(0, 0, -150).Unix())
		require.NoError(t, os.WriteFile(list, line, 0o600))
		return b.try(t, env, "import", list, "--reason", "old gateway")
	}
	for _, file := range []string{"../examples/inbox/1-invoice.edi", "../examples/inbox/3-invoice.xml"} {
		require.Contains(t, importKey(file).stderr, "dedup key --scope")
		right := importKey(file, "--scope", "acme:as2")
		require.Zero(t, right.code, right.stderr)
		require.NotContains(t, right.stderr, "dedup key")
		value, err := os.ReadFile(file)
		require.NoError(t, err)
		b.produce(t, message{Key: "acme:sftp", Value: value})
	}
	b.start(t, 0, env...)
	b.awaitDrained(t)
	require.Len(t, (&operated{bundle: b}).committed(t, b.duplicates), 2)
}
