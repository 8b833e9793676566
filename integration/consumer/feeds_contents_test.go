package consumer

import (
	"fmt"
	"net/url"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
)

const order101, order102 = "item;quantity\nA1;1\n", "item;quantity\nA1;2\n"

func (h *feedHub) answerContent(place, answer string) *client.AnswerResponse {
	done, err := h.api.AnswerFeed(h.t.Context(), &client.AnswerRequest{Place: place, Answer: answer, ThisContent: true, Reason: "asked the shop"})
	require.NoError(h.t, err)
	require.Empty(h.t, done.Warning)
	return done
}

// uploadAt is upload for a file of the shop north that is some hours old.
func (h *feedHub) uploadAt(outcome, tenant, contents string, hoursAgo int) map[string]string {
	h.t.Helper()
	rec := fileRecord(tenant, "north", fmt.Sprint(len(h.sent)), contents)
	rec.Timestamp = time.Now().Add(-time.Duration(hoursAgo) * time.Hour)
	return h.expect(outcome, rec)
}

func (h *feedHub) nothingTodayDecidesNoOrder(tenant string) {
	for nothing, order := range map[string]string{
		"<Orders/>":               "<Orders><Line>A1</Line></Orders>",
		`{"orders": []}`:          `{"orders": ["A1"]}`,
		"Orders\nitem;quantity\n": "Orders\nitem;quantity\nA1;1\n",
	} {
		h.upload(firstCopy, tenant, "north", nothing)
		done := h.answerContent(h.upload(asksEqual, tenant, "north", nothing)["dedup-origin"], client.AnswerCounts)
		h.upload(counted, tenant, "north", nothing)

		h.upload(firstCopy, tenant, "north", order)
		h.upload(asksEqual, tenant, "north", order)
		require.Len(h.t, h.queue("feed="+done.Feed), 2, "they share a feed")
	}
}

func (h *feedHub) aLoopDecidesNoOtherOrder(tenant string) {
	h.uploadAt(firstCopy, tenant, order101, 50)
	h.uploadAt(firstCopy, tenant, order102, 50)
	byHand := h.uploadAt(asksEqual, tenant, order102, 45)
	h.command("dismiss", byHand["dedup-origin"], "--reason", "a resend", "--server", h.filter.URL)
	h.uploadAt(asksEqual, tenant, order102, 40) // the dismissed copy has kept the loop going
	other := h.uploadAt(asksEqual, tenant, order101, 39)
	afterPause := h.uploadAt(asksEqual, tenant, order102, 20)
	newest := h.uploadAt(asksEqual, tenant, order102, 19)

	done := h.answerContent(newest["dedup-origin"], client.AnswerRepeats)
	require.Equal(h.t, []int64{2, 2, 1}, []int64{done.Dismissed, done.Waiting, done.WaitingCopies})
	open := h.queue("feed=" + done.Feed)
	require.Len(h.t, open, 2)
	require.Equal(h.t, []string{other["dedup-origin"], afterPause["dedup-origin"]}, []string{open[0].Place, open[1].Place})
	require.NotContains(h.t, open[0].Summary, "new order")
	h.releaseAsNewOrder(done.Feed, afterPause)

	held := h.uploadAt(repeated, tenant, order102, 18)
	h.uploadAt(asksEqual, tenant, order101, 18)
	newOrder := h.uploadAt(asksEqual, tenant, order102, 2)
	require.Contains(h.t, h.command("explain", held["dedup-origin"], "--server", h.filter.URL), "Hold the copies")

	again := h.answerContent(h.uploadAt(repeated, tenant, order102, 1)["dedup-origin"], client.AnswerRepeats)
	require.Equal(h.t, done.Contents, again.Contents)
	require.Equal(h.t, []int64{0, 1}, []int64{again.Dismissed, again.WaitingCopies})
	h.releaseAsNewOrder(done.Feed, newOrder)
	h.uploadAt(repeated, tenant, order102, 0)
}

func (h *feedHub) refusesToHoldAgain(place string) {
	_, err := h.api.AnswerFeed(h.t.Context(), &client.AnswerRequest{Place: place, Answer: client.AnswerRepeats, ThisContent: true, Reason: "a loop"})
	require.ErrorContains(h.t, err, "dedup release "+place)
	require.ErrorContains(h.t, err, "dedup dismiss "+place)
}

// releaseAsNewOrder follows the advice for a feed's newest item, which came after its loop had ended.
func (h *feedHub) releaseAsNewOrder(feed string, item map[string]string) {
	place := item["dedup-origin"]
	h.refusesToHoldAgain(place)

	open := h.queue("feed=" + feed)
	require.Equal(h.t, place, open[len(open)-1].Place)
	require.Contains(h.t, open[len(open)-1].Summary, "new order")
	explained, err := h.api.Explain(h.t.Context(), url.Values{"place": {place}})
	require.NoError(h.t, err)
	require.Contains(h.t, explained.Place.Summary, "new order")
	require.Regexp(h.t, `^Release it.*new order`, explained.Place.Advice)

	require.Equal(h.t, place, h.release(item)["dedup-origin"])
}

// Without a transport ID, the key of an empty file depends on the offset that its redrive gets.
func (h *feedHub) anEmptyFileIsReportedAsDelivered(tenant string) {
	rec := &kgo.Record{Key: []byte(tenant + ":sftp"), Value: []byte{}, Headers: []kgo.RecordHeader{{Key: "dedup-file-name", Value: []byte("done.ok")}}}
	place := h.expect(asksEmpty, rec)["dedup-origin"]

	said := h.command("release", place, "--always", "--this-content", "--reason", "a trigger", "--server", h.filter.URL)
	clean := headersOf(h.next(1)[0])
	require.Equal(h.t, counted, outcomeOf(clean))
	require.Regexp(h.t, clean["dedup-origin"]+` +NEW .*`+clean["dedup-key"], said)
	require.Contains(h.t, said, "the same answer as --always")
}

func (h *feedHub) aDeliveredLoopIsNoticedAndUndone(tenant string) {
	ctx := h.t.Context()
	h.upload(firstCopy, tenant, "north", order101)
	wide := h.answer(h.upload(asksEqual, tenant, "north", order101), client.AnswerCounts)
	require.Equal(h.t, &client.Coverage{Names: []string{"#.csv"}, Formats: []string{"text"}}, wide.Covers)
	h.upload(counted, tenant, "north", order101)
	newest := h.upload(counted, tenant, "north", order101)

	loops, err := h.api.Sightings(ctx, url.Values{"tenant": {tenant}, "groupBy": {"key"}, "minRepeats": {"2"}})
	require.NoError(h.t, err)
	require.Len(h.t, loops.Groups, 1)
	require.Equal(h.t, newest["dedup-origin"], loops.Groups[0].Delivered.Place)

	own := h.answerContent(newest["dedup-origin"], client.AnswerRepeats)
	held := []string{h.upload(repeated, tenant, "north", order101)["dedup-origin"], h.upload(repeated, tenant, "north", order101)["dedup-origin"]}
	feed, err := h.api.Feed(ctx, wide.Feed)
	require.NoError(h.t, err)
	require.Equal(h.t, []int64{2, 2}, []int64{feed.Answer.Decided, feed.ContentAnswers[0].Decided})
	require.Greater(h.t, time.Time(*feed.ContentAnswers[0].LastDecidedAt), time.Time(*feed.Answer.LastDecidedAt))

	_, err = h.api.ForgetAnswer(ctx, &client.ForgetRequest{Feed: wide.Feed, Only: own.Contents, Reason: "they were orders"})
	require.NoError(h.t, err)
	h.upload(counted, tenant, "north", order101)

	h.release(map[string]string{"dedup-origin": held[0]})

	query := url.Values{"feed": {wide.Feed}, "limit": {"1"}}
	for _, want := range [][]string{{held[1], client.OutcomeDuplicate}, {held[0], client.OutcomeReleased}} {
		page, err := h.api.HeldFiles(ctx, query)
		require.NoError(h.t, err)
		require.Equal(h.t, want, []string{page.Items[0].Place, page.Items[0].Outcome})
		query.Set("cursor", *page.Next) // the item that the answer has dismissed is last
	}
}

func mailRecord(tenant, fetchedAs, name, contents string) *kgo.Record {
	const mail = "From: shop@north.example\r\nMessage-ID: <1@north.example>\r\nMIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n" +
		"--b\r\nContent-Type: text/plain\r\n\r\nHello\r\n" +
		"--b\r\nContent-Type: application/octet-stream\r\nContent-Disposition: attachment; filename=%q\r\n\r\n%s\r\n--b--\r\n"
	return &kgo.Record{
		Key: []byte(tenant + ":sftp"), Value: fmt.Appendf(nil, mail, name, contents),
		Headers: []kgo.RecordHeader{{Key: "dedup-file-name", Value: []byte(fetchedAs)}},
	}
}

func (h *feedHub) aMailShowsItsAttachments(tenant string) {
	h.expect(firstCopy, mailRecord(tenant, "1.fetcher", "prices-1.csv", "item;price 2027\nA1;9\u202e\n"))
	equal := h.expect(asksEqual, mailRecord(tenant, "2.fetcher", "prices-2.csv", "item;price 2027\nA1;9\u202e\n"))
	require.Equal(h.t, "prices-2.csv", h.queue("tenant=" + tenant)[0].Document)
	require.Contains(h.t, h.command("search", "prices-1.csv", "--tenant", tenant, "--server", h.filter.URL), "1.fetcher")

	preview, err := h.api.PreviewFile(h.t.Context(), equal["dedup-origin"])
	require.NoError(h.t, err)
	require.Equal(h.t, []client.FirstLines{{Format: "text", Beginning: "item;price #", Lines: []string{"item;price 2027", "A1;9⟨U+202E⟩"}}}, preview.Files)

	h.answer(equal, client.AnswerCounts)
	for _, want := range []string{counted, retried} { // the same mail is fetched twice
		h.expect(want, mailRecord(tenant, "5.fetcher", "prices-3.csv", "item;price 2027\nA1;9\u202e\n"))
	}

	h.expect(firstCopy, mailRecord(tenant, "3.fetcher", "scan-1.bin", "\x00\x01scan"))
	scan := h.expect(asksEqual, mailRecord(tenant, "4.fetcher", "scan-2.bin", "\x00\x01scan"))
	want := &client.Coverage{Names: []string{"scan-#.bin"}, Formats: []string{client.FormatBinary}, FormatOnly: true}
	require.Equal(h.t, want, h.answer(scan, client.AnswerCounts).Covers)
}
