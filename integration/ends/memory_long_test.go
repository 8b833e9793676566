//go:build long && linux

package ends

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/testbed"
	"dedupledger/outbox"
)

func TestRelayMemoryWithLargestPayloads(t *testing.T) {
	pool, env, run := outboxCLI(t)
	web := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) }))
	defer web.Close()
	limit, payload := "40000000", make([]byte, outbox.MaxPayload)
	_, _ = rand.Read(payload)
	for i, destination := range []string{
		"--url " + web.URL, "--dir " + t.TempDir(),
		"--topic " + bed.Topic(t, map[string]*string{"max.message.bytes": &limit}), "--topic " + bed.Topic(t, map[string]*string{"max.message.bytes": &limit}),
	} {
		run(fmt.Sprint("agree p", i, " ", destination), 0, "^$")
		for range 3 {
			put(t, pool, fmt.Sprint("p", i), payload)
		}
	}
	relay := start(t, env, binary(t), "outbox", "relay")
	testbed.UntilSQL(t, pool, "select count(*) = 12 from dedup_outbox where status = 'sent'")
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", relay.PID()))
	require.NoError(t, err)
	_, peak, _ := strings.Cut(string(status), "VmHWM:")
	var kib int
	_, err = fmt.Sscan(peak, &kib)
	require.NoError(t, err)
	t.Logf("peak resident memory: %d MB", kib*1024/1e6)
	require.Less(t, kib*1024, 256_000_000)
}
