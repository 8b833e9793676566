package integration

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config/rollout"
)

//suite:full
func TestRunChecksFollowsInit(t *testing.T) {
	t.Parallel()
	b, flags := newPlainBundle(t)
	orders := b.plainTopic(t, "orders", nil)
	payments := b.plainTopic(t, "payments", nil)
	b.command(t, nil, slices.Concat([]string{"init", orders, "--id", "/id", "--set=topics.raw=^(" + orders + ")$"}, flags)...)
	f := b.start(t, 0)
	b.command(t, nil, "init", payments, "--id", "/paymentId")

	checks, err := f.post(t.Context(), "/v1/doctor", "", nil)
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(checks.body), payments+": ID from /paymentId")
	require.NotContains(t, fmt.Sprint(checks.body), rollout.UnusedRepair)
}
