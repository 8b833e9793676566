package processor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAStoppedSessionWaitsForTheOthers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := &Processor{cfg: Config{ShutdownGrace: time.Minute}}
		stopped, cancel := context.WithCancel(t.Context())
		cancel()
		stop := func() time.Duration {
			began := time.Now()
			require.NoError(t, p.runLoop(stopped, t.Context(), &session{proc: p, cfg: &p.cfg}))
			return time.Since(began)
		}
		p.loops.Add(1)
		require.Equal(t, time.Minute, stop(), "the other loop hangs")
		time.AfterFunc(time.Second, func() { p.loops.Add(-1); p.loopEnded.notify() })
		require.Equal(t, time.Second, stop())
		require.Zero(t, stop())
	})
}
