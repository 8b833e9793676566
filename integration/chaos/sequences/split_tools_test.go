//go:build tools

package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWaitingFilesSurviveResetsAndRestores(t *testing.T) {
	t.Parallel()
	resets := written(t, "resets", "traffic; backup; reset latest; traffic; reset delete; restore")
	require.NoError(t, hired(t, campaign{split: true}, 1).conduct(t.Context(), []*job{resets}))
	require.Equal(t, 6, resets.counts["parts"])
}
