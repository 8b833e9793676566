package health

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/processor"
)

type runningFilter struct{}

func (runningFilter) Status() processor.Status { return processor.Status{Sessions: 1} }

func pingsSucceed() string { return "" }

func TestAnIdleFilterReportsThatPostgresIsDown(t *testing.T) {
	t.Parallel()
	const why = "unreachable for 3s"
	r := ForFilter()
	r.FilterStarted(runningFilter{}, func() string { return why }, func() string { return "ok" }, func() (string, bool) { return "", false })
	body, _ := r.report()
	require.Equal(t, why, body.Postgres)
	require.Contains(t, r.Findings(prometheus.NewRegistry()), client.Finding{Level: client.LevelFail, Area: "PostgreSQL", Text: why})
}

func TestFailedKafkaPingsAloneKeepTheProcessReady(t *testing.T) {
	t.Parallel()
	for why, refused := range map[string]bool{"unreachable for 3s": false, "wrong password": true} {
		r := ForFilter()
		r.FilterStarted(runningFilter{}, pingsSucceed, func() string { return "ok" }, func() (string, bool) { return why, refused })
		body, ready := r.report()
		require.Equal(t, why, body.Kafka)
		require.Equal(t, !refused, ready, why)
	}
}
