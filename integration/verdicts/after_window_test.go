package verdicts

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/ledgertest"
)

func TestTheLedgersAgreeOnCopiesAfterTheWindow(t *testing.T) {
	t.Parallel()
	cases, err := parseCases("case\nflow window: 10m, window_clock: ledger\n" +
		"send `ok` @dedup-key=a               -> NEW\n" +
		"send `ok` @dedup-key=a @time=9m      -> SEEN\n" +
		"send `ok` @dedup-key=a @time=1h      -> DRIFT drift.after_window\n" +
		"send `ok` @dedup-key=a @time=1h5m    -> DRIFT drift.repeated\n" +
		"send `down` @dedup-key=a @time=1h6m  -> DRIFT drift.after_window\n" +
		"send `ok` @dedup-key=a @time=2h      -> DRIFT drift.after_window")
	require.NoError(t, err)

	c := &cases[0]
	require.Equal(t, c.verdicts(), newRun(t, c, postgres).register(0, 1).verdicts())
	require.Equal(t, c.verdicts(), newRun(t, c, postgres).tried())
	require.Equal(t, c.verdicts(), newRun(t, c, ledgertest.NewReference(time.Now)).register(0, 1).verdicts())
}
