package monitor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFailuresSpanAnUnbrokenSeries(t *testing.T) {
	t.Parallel()
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	var f failures
	f.record(at(0), true)
	require.Zero(t, f.span(at(50)), "a single failure")
	f.record(at(40), true)
	require.Equal(t, 40*time.Second, f.span(at(50)))
	require.Zero(t, f.span(at(101)), "no request for a minute")
	f.record(at(110), true)
	f.record(at(115), true)
	require.Equal(t, 5*time.Second, f.span(at(115)), "a new series")
	f.record(at(116), false)
	require.Zero(t, f.span(at(116)))
}
