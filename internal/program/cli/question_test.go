package cli

import (
	"io"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"
)

func TestOnlyYesAgrees(t *testing.T) {
	t.Parallel()
	const padded = " Yes\r\n"
	for typed, want := range map[string]bool{"y\n": true, padded: true, "\n": false, "": false, "yesterday\n": false} {
		c := &cobra.Command{}
		c.SetContext(t.Context())
		c.SetIn(strings.NewReader(typed))
		c.SetErr(io.Discard)
		require.Equal(t, want, agrees(c, "Release it?"), typed)
	}
	null, err := os.Open(os.DevNull)
	require.NoError(t, err)
	require.False(t, isInteractive(null), "a cron job is not asked")
	require.NoError(t, null.Close())
}
