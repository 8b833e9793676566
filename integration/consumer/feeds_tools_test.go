//go:build tools

package consumer

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/dev/released"
)

// Release 0.9.0 stores a wide answer, and later repeats the receipts of answers that it does not know.
func TestRelease090TakesNoAnswerForOneContentAsAWideOne(t *testing.T) {
	t.Parallel()
	old, err := released.V090.Program(t.Context())
	require.NoError(t, err)
	h := &feedHub{lifeHub: &lifeHub{t: t, items: map[int64]bool{}}}
	h.install(old)
	restart := func(between func()) {
		require.NoError(t, h.filter.Terminate(t.Context()))
		between()
		h.run()
	}

	h.run()
	h.upload(firstCopy, "wide", "north", order101)
	wide := h.answer(h.upload(asksEqual, "wide", "north", order101), client.AnswerCounts)
	delivered := h.upload(counted, "wide", "north", order101)
	h.uploadAt(firstCopy, "loop", order101, 30)
	h.uploadAt(firstCopy, "loop", order102, 30)
	loop := h.uploadAt(asksEqual, "loop", order102, 29)

	backup := h.db
	restart(func() {
		backup = h.copyOf(h.db, h.db.Name+"_backup")
		h.upgrade()
	})
	require.Equal(t, wide.Feed, h.upload(counted, "wide", "north", order101)["dedup-feed"])
	h.answerContent(delivered["dedup-origin"], client.AnswerRepeats)
	h.answerContent(loop["dedup-origin"], client.AnswerRepeats)
	h.uploadAt(repeated, "loop", order102, 25)
	h.nothingTodayDecidesNoOrder("nothing")

	listed := func(query url.Values) int {
		page, err := h.api.FeedAnswers(t.Context(), query)
		require.NoError(t, err)
		return len(page.Items)
	}
	require.Equal(t, 1, listed(nil), "as an older client asks")

	restart(func() {
		h.restore(backup)
		h.program.Path = old
	})
	h.uploadAt(repeated, "loop", order102, 20) // only the recovered copy is near enough
	h.uploadAt(asksEqual, "loop", order101, 20)
	h.uploadAt(asksEqual, "loop", order102, 10)
	h.upload(repeated, "wide", "north", order101)
	h.upload(counted, "nothing", "north", "<Orders/>")
	h.upload(asksEqual, "nothing", "north", "<Orders><Line>A1</Line></Orders>")
	require.Equal(t, 1, listed(nil))

	restart(h.upgrade)
	require.Equal(t, 6, listed(url.Values{"show": {"all"}}))
}
