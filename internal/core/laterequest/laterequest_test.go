package laterequest_test

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/core/laterequest"
)

func TestGuard(t *testing.T) {
	t.Parallel()
	for _, key := range []kmsg.Key{kmsg.Produce, kmsg.TxnOffsetCommit, kmsg.EndTxn} {
		for _, oldProtocol := range []bool{true, false} {
			var g laterequest.Guard
			send := func(key kmsg.Key, readErr error) {
				g.OnBrokerWrite(kgo.BrokerMetadata{}, key.Int16(), 1, 0, 0, nil)
				g.OnBrokerRead(kgo.BrokerMetadata{}, key.Int16(), 0, 0, 0, readErr)
			}
			if oldProtocol {
				send(kmsg.AddPartitionsToTxn, nil)
			}
			send(key, nil)
			send(kmsg.Fetch, io.EOF)
			g.OnBrokerWrite(kgo.BrokerMetadata{}, key.Int16(), 0, 0, 0, io.EOF) // an expired connection sends nothing
			require.NoError(t, g.Check())

			send(key, io.EOF)
			send(key, nil) // the retry
			require.Equal(t, oldProtocol, g.Check() != nil, key.Name())
		}
	}
}
