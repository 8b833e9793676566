package monitor

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/acl"
)

func TestACLChecksRestWhileNothingIsMissing(t *testing.T) {
	t.Parallel()
	checksPerHour := func(rest time.Duration, result error) (n int) {
		synctest.Test(t, func(t *testing.T) {
			m := &MissingACLs{
				Check: func(context.Context) error { n++; return result }, Report: func(string) {},
				Interval: 10 * time.Second, Rest: rest, Log: slog.New(slog.DiscardHandler),
			}
			m.Init(prometheus.NewRegistry(), result)
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour+time.Second)
			defer cancel()
			m.Run(ctx)
		})
		return n
	}
	require.InDelta(t, 360, checksPerHour(0, nil), 1)
	require.Equal(t, 4, checksPerHour(15*time.Minute, nil))
	require.InDelta(t, 360, checksPerHour(15*time.Minute, &acl.MissingError{Rights: acl.Raw(acl.Named("raw"))}), 1)
}
