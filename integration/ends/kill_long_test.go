//go:build long

package ends

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTenThousandIntentions(t *testing.T) {
	t.Parallel()
	require.Zero(t, campaign(t, 10_000, 8, ""))
}
