package topics

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNoRepairAddsPartitionsToASourceTopic(t *testing.T) {
	t.Parallel()
	repair := func(fixed bool, clean int32) string {
		c := comparison{plan: &Plan{}}
		c.partitions(&topicState{name: "orders", partitions: 2, fixed: fixed}, &topicState{name: "clean.orders", partitions: clean})
		return c.found[0].Repair
	}
	require.NotContains(t, repair(true, 3), "--alter")
	require.Contains(t, repair(true, 1), "--topic clean.orders --partitions 2")
	require.Contains(t, repair(false, 3), "--topic orders --partitions 3")
}
