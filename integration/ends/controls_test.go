package ends

import (
	"testing"

	"github.com/stretchr/testify/require"
)

//suite:full
func TestKillsExposeAMarkOutsideTheTransaction(t *testing.T) {
	t.Parallel()
	require.Positive(t, campaign(t, 30, 0, markOutsideTransaction).lost)
}

//suite:full
func TestKillsExposeAKeyMadeAtSendTime(t *testing.T) {
	t.Parallel()
	d := campaign(t, 30, 0, keyAtSendTime)
	require.Positive(t, d.doubled)
	require.Positive(t, d.changed)
}
