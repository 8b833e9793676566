//go:build tools && releases

package consumer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/dev/released"
)

// Release 0.9.0 stores an answer for a whole feed. Its items then take answers for one content.
func TestTheAnswersOfRelease090StayWide(t *testing.T) {
	t.Parallel()
	old, err := released.V090.Program(t.Context())
	require.NoError(t, err)
	h := &feedHub{lifeHub: &lifeHub{t: t, items: map[int64]bool{}}}
	h.install(old)

	h.run()
	h.upload(firstCopy, "wide", "north", order101)
	wide := h.answer(h.upload(asksEqual, "wide", "north", order101), client.AnswerCounts)
	delivered := h.upload(counted, "wide", "north", order101)
	h.uploadAt(firstCopy, "loop", order101, 30)
	h.uploadAt(firstCopy, "loop", order102, 30)
	loop := h.uploadAt(asksEqual, "loop", order102, 29)

	require.NoError(t, h.filter.Terminate(t.Context()))
	h.upgrade()
	h.run()
	require.Equal(t, wide.Feed, h.upload(counted, "wide", "north", order101)["dedup-feed"])
	h.answerContent(delivered["dedup-origin"], client.AnswerRepeats)
	h.answerContent(loop["dedup-origin"], client.AnswerRepeats)
	h.uploadAt(repeated, "loop", order102, 25)
	h.upload(repeated, "wide", "north", order101)
}
