package review

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAnAnswerLeavesTheFirstCopyAfterAPauseOpen(t *testing.T) {
	t.Parallel()
	delivered := time.Unix(1_000_000, 0)
	lastOfLoop := delivered.Add(time.Second + LoopPause)
	newOrder := lastOfLoop.Add(LoopPause + time.Second)

	closed := LoopCopies([]Copy{
		{Arrived: newOrder, Origin: "after the pause"},
		{Arrived: delivered},
		{Arrived: delivered.Add(time.Second), Origin: "a second later"},
		{Arrived: lastOfLoop, Origin: "just within the loop"},
		{Arrived: newOrder.Add(time.Second), Origin: "the second loop"},
	})
	require.Equal(t, []string{"a second later", "just within the loop", "the second loop"}, closed, "a copy after a pause may be a new order")
	require.Empty(t, LoopCopies([]Copy{{Arrived: newOrder, Origin: "nothing came before it"}}))
}
