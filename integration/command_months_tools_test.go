//go:build tools

package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMonthsOnAStandby: it lists them, and says where they are made.
func TestMonthsOnAStandby(t *testing.T) {
	t.Parallel()
	b, primary, standby := bundleOnPair(t, setup{Partitions: 1})
	there := []string{"DEDUP_POSTGRES_URL=" + strings.Replace(b.db.OwnerURL, primary.Addr(), standby.Addr(), 1)}
	require.Contains(t, b.command(t, there, "months", "list"), "current")
	r := b.try(t, there, "months", "ensure")
	r.requireSentence(t, "is a read-only standby", "name the primary in postgres.url")
}
