//go:build tools

package integration

import (
	"context"
	"fmt"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
)

func TestRedisOutageFiresAnAlert(t *testing.T) {
	t.Parallel()
	port, err := devservices.FreePort()
	require.NoError(t, err)
	b := newBundle(t, setup{Partitions: 1, Redis: fmt.Sprintf("127.0.0.1:%d", port)})
	f := b.start(t, 0)
	until(t, "the circuit opens", func(ctx context.Context) (bool, error) {
		b.produce(t, keyed("acme:rest", uuid.NewString(), nil))
		open, err := f.metric(ctx, "dedup_hot_circuit_open")
		return open == 1, err
	})
	f.awaitAlerts(t, "DedupHotTierDown")
}
