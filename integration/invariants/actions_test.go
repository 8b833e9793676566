package invariants

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheckerCountsCopies(t *testing.T) {
	t.Parallel()
	judge := func(offset int64, copies int, due bool) error {
		o, of := lawful(), Place{controlRaw, 0, offset}
		o.Due = map[Copy]bool{{"release", of}: due}
		for range copies {
			o.Outputs = append(o.Outputs, o.lawfulOutput(o.Sent[of], Clean, "RELEASED"))
		}
		o.SplitCopies()
		return o.Judge()
	}
	require.NoError(t, judge(2, 1, true))
	require.ErrorContains(t, judge(2, 0, true), "sent 0 times")
	require.ErrorContains(t, judge(2, 2, true), "sent 2 times")
	require.ErrorContains(t, judge(2, 1, false), "due: false")
	require.ErrorContains(t, judge(0, 1, true), "not a whole copy of a record in duplicates")
}
