package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/processor"
)

type runningFilter struct{}

func (runningFilter) Status() processor.Status { return processor.Status{Sessions: 1} }

func TestFailedKafkaPingsAloneKeepTheProcessReady(t *testing.T) {
	t.Parallel()
	for why, refused := range map[string]bool{"unreachable for 3s": false, "wrong password": true} {
		r := ForFilter()
		r.FilterStarted(runningFilter{}, func() string { return "ok" }, func() (string, bool) { return why, refused })
		body, ready := r.report()
		require.Equal(t, why, body.Kafka)
		require.Equal(t, !refused, ready, why)
	}
}
