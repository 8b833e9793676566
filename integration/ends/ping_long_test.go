//go:build long

package ends

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCommandsGiveUpOnSilentServers(t *testing.T) {
	t.Parallel()
	_, env, _ := outboxCLI(t)
	silent, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts, and nobody answers
	require.NoError(t, err)
	defer silent.Close()
	address := silent.Addr().String()
	require.Contains(t, dedup(t, []string{env[0], "DEDUP_KAFKA_BROKERS=" + address}, 1, "outbox", "relay", "--topic", "orders"), "connecting to Kafka")
	require.Contains(t, dedup(t, nil, 1, "outbox", "list", "--database", "postgres://shop@"+address+"/shop?sslmode=disable"), "timeout")
}
