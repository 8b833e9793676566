package monitor

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
)

func TestOutageIsLoggedOnceAMinute(t *testing.T) {
	t.Parallel()
	c := &config.Config{}
	c.Kafka.Brokers = []string{"broker:9092"}
	c.Postgres.URL = setting.NewSecret("postgres://user:secret@db:5432/ledger")
	for name, newOutage := range map[string]func(*config.Config, time.Duration, *slog.Logger) *Outage{
		"Kafka at broker:9092": KafkaOutage, "PostgreSQL at db:5432": PostgresOutage,
	} {
		synctest.Test(t, func(t *testing.T) {
			var log bytes.Buffer
			o := newOutage(c, time.Minute, slog.New(slog.NewTextHandler(&log, nil)))
			o.Report(net.ErrClosed)
			require.Empty(t, o.Reason(), "one failed ping is no outage")
			o.Report(nil)
			require.Empty(t, log.String())

			ctx, cancel := context.WithTimeout(t.Context(), 150*time.Second)
			defer cancel()
			probe := Probe{Ping: func(context.Context) error { return net.ErrClosed }, Report: o.Report, Interval: time.Second, Timeout: time.Second}
			probe.Run(ctx)
			require.Equal(t, 3, strings.Count(log.String(), "\n"))
			require.Equal(t, 3, strings.Count(log.String(), name+" is unreachable. No data is at risk"))
			require.NotContains(t, log.String(), "secret")
			require.Contains(t, o.Reason(), "unreachable for 2m30s")

			o.Report(nil)
			require.Empty(t, o.Reason())
			require.Contains(t, log.String(), "is reachable again")
		})
	}
}
