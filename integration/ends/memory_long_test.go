//go:build long && linux

package ends

import (
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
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
	used, err := relay.Usage()
	require.NoError(t, err)
	t.Logf("peak resident memory: %d MB", used.Peak/1e6)
	require.Less(t, used.Peak, int64(256_000_000))
}
