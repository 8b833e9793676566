package monitor

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestOutcomeLabel(t *testing.T) {
	t.Parallel()
	require.Equal(t, "ok", outcome(nil))
	require.Equal(t, "timeout", outcome(ledger.ErrUnavailable))
	require.Equal(t, "error", outcome(errors.New("lost")))
}
