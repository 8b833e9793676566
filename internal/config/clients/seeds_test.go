package clients

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/dev/hung"
)

func TestSilentSeedIsLeftAlone(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	defer cluster.Close()
	silent, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0") // the kernel accepts, and nobody answers
	require.NoError(t, err)
	defer silent.Close()
	seeds := append([]string{silent.Addr().String()}, cluster.ListenAddrs()...)
	w := newSeedWatch(seeds)
	cl, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.WithHooks(w), kgo.RequestTimeoutOverhead(time.Second))
	require.NoError(t, err)
	defer cl.Close()

	_, err = cl.SeedBrokers()[0].Request(t.Context(), kmsg.NewPtrMetadataRequest())
	require.Error(t, err)
	require.Eventually(t, func() bool { return len(cl.SeedBrokers()) == 1 }, hung.Limit, 5*time.Millisecond)
	w.mu.Lock()
	require.Equal(t, map[string]bool{seeds[0]: true}, w.silent)
	w.mu.Unlock()

	w.set(seeds[1], true)
	require.Len(t, cl.SeedBrokers(), 2, "when all are silent, all are tried")
}
