package clients

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
)

// Retries are 0.1 to 1 s apart and limited by time, not by count.
func TestClientsFindNewLeadersSoon(t *testing.T) {
	t.Parallel()
	cl, err := kgo.NewClient(append(KafkaOptions(config.Kafka{Brokers: []string{"127.0.0.1:1"}, ConnectionLifetime: time.Hour}), kgo.MetadataMaxAge(20*time.Second))...)
	require.NoError(t, err)
	defer cl.Close()
	require.Equal(t, metadataAge, cl.OptValue(kgo.MetadataMinAge))
	after, ok := cl.OptValue(kgo.RetryBackoffFn).(func(int) time.Duration)
	require.True(t, ok)
	total, last := time.Duration(0), time.Duration(0)
	for n := range maxRetries + 1 {
		wait := after(n)
		require.GreaterOrEqual(t, wait, retryMin*4/5, n)
		require.LessOrEqual(t, wait, retryMax, n)
		require.GreaterOrEqual(t, wait, last*4/5, "it does not shrink but by jitter: %d", n)
		total, last = total+wait, wait
	}
	require.InDelta(t, retryMax.Seconds(), last.Seconds(), 0.2)
	const most = 30 * time.Second // the client's retry timeout
	require.Greater(t, total, 2*most)
}
