package topics_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/testtopic"
	"dedupledger/topics"
)

func TestItemsTopicMustKeepOpenItemsAndCompactSoon(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		policy, lag       string
		mismatches, notes int
	}{
		{"compact", "21600000", 0, 0},
		{"compact,delete", "21600000", 1, 0},
		{"compact", "9223372036854775807", 0, 1},
	} {
		_, adm := newCluster(t, 1)
		plan := lackingOperator(t, adm, 1)
		plan.Create.Replication = 1
		_, err := testtopic.Create(t.Context(), adm, 1, 1, map[string]*string{"cleanup.policy": &c.policy, "max.compaction.lag.ms": &c.lag}, plan.Router.Items())
		require.NoError(t, err)

		report, err := topics.Ensure(t.Context(), adm, plan)
		require.NoError(t, err)
		require.Len(t, report.Mismatches, c.mismatches, c)
		require.Len(t, report.Notes, c.notes, c)
	}
}

func TestItemsTopicIsNoRawTopic(t *testing.T) {
	t.Parallel()
	_, err := topics.New(topics.Names{Raw: `^(.+)-items$`, Operator: "dedup-operator", Clean: "$1.clean", Duplicates: "duplicates", DeadLetter: "dead-letter"})
	require.ErrorContains(t, err, "dedup-operator-items")
}
