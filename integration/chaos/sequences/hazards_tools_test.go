//go:build tools

package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHazardsWithoutRedis(t *testing.T) {
	t.Parallel()
	c := hired(t, campaign{noRedis: true}, 2)
	copies := written(t, "copies", "send acme/keyed1 0; copy acme; copy activate")
	again := written(t, "again", "preset; send acme/keyed1 0; resend acme/keyed1 0; release acme/keyed1 raw; release acme/keyed1 again")
	require.NoError(t, c.conduct(t.Context(), []*job{
		copies, again, written(t, "slow", "slow"),
		written(t, "restore", "preset; start; backup; send acme/keyed1 0; restore; resend acme/keyed1 1 unread; start"),
	}))
	require.Equal(t, 2, copies.counts["copies, refused until declared: true"])
	require.Equal(t, 1, again.counts["released"])
}
