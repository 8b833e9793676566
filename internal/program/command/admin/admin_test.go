package admin

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAReportEndsWithTheNumberOfUndeliveredMessages(t *testing.T) {
	t.Parallel()
	report := Report{Done: true, Acts: []Act{
		{Partition: "a/0", Orphans: []Orphan{{Key: "k1"}, {Key: "k2", Copies: []string{"a/0/7", "a/0/8"}}}},
		{Partition: "b/0", Orphans: []Orphan{{Key: "k3"}}},
	}}

	var text strings.Builder
	require.NoError(t, report.Print(&text))
	require.Regexp(t, `never reached clean: 3\b.*resend.*\n.*duplicates: 1\b.*release`, text.String())
}

func TestAnInterruptedPlanSaysThatNothingWasApplied(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()

	_, err := new(Stores).apply(ctx, "retire", Order{}, func(ctx context.Context) (*plan, error) {
		interrupt()
		return nil, ctx.Err()
	})
	require.ErrorIs(t, err, context.Canceled)
	require.ErrorContains(t, err, "no position was changed")
}
