package integration

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	stockList = "item;stock\nA-100;5\n"
	shopOrder = "item;quantity\nA-100;2\n"
)

// uploadCopies sends one file n times, and returns the places.
func (d desk) uploadCopies(n int, name, text string) (places []string) {
	d.t.Helper()
	for _, r := range d.upload(slices.Repeat([]string{name, text}, n)...) {
		places = append(places, r.Place)
	}
	return places
}

//suite:full
func TestFeedsAreAnsweredFromTheShell(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	var want []string
	delivered := func(files ...string) {
		t.Helper()
		want = append(want, files...)
		require.Equal(t, want, d.received())
	}

	loop := d.uploadCopies(9, "shop/order.csv", shopOrder)
	stock := d.uploadCopies(3, "globex/stock.csv", stockList)
	empty := d.uploadCopies(2, "globex/done.ok", "")
	cut := d.uploadCopies(1, "globex/cut.edi", sampleInvoice(t, 1)[:90])[0]
	delivered(shopOrder, stockList)
	queue := d.as("maria", 0, "review")
	require.Equal(t, 4, strings.Count(queue, d.raw[0]), queue)
	require.Regexp(t, `NAME\n.*cut\.edi\n(?s:.*)shop .*8 waiting.*order\.csv`, queue)
	require.Len(t, d.openItems(), 13)
	feed := d.openItems()[0].Feed

	d.decide(1, "release", cut, "--always")
	d.decide(2, "dismiss", "--always", "--feed", feed)
	d.decide(2, "release", stock[2], "--always", "--others=all")
	d.decide(0, "release", stock[2], "--always", "--others=dismiss", "--dry-run")
	d.decide(0, "dismiss", loop[1], "--always", "--dry-run")
	require.NotContains(t, d.as("maria", 0, "feeds"), "maria")
	require.Len(t, d.openItems(), 13)
	d.decide(0, "dismiss", cut)

	t.Log("a bulk release sends one copy of a loop")
	bulk := d.decide(1, "release", "--reason-code=drift.equal_file", "--partner=shop")
	require.Contains(t, bulk, "left open in feed "+feed+": 7")
	require.Equal(t, 4, strings.Count(bulk, d.raw[0]), bulk)
	delivered(shopOrder)

	require.Contains(t, d.decide(0, "dismiss", loop[1], "--always"), "dismissed 7")
	require.Contains(t, d.decide(0, "release", stock[2], "--always"), "still wait: 1")
	d.decide(0, "release", stock[2], "--always", "--others=dismiss")
	d.decide(0, "release", empty[1], "--always", "--others=send")
	delivered(stockList, "", "")

	d.upload("shop/order.csv", shopOrder, "globex/stock.csv", stockList, "globex/done.ok", "")
	delivered(stockList, "")
	require.Empty(t, d.openItems())
	require.Regexp(t, feed+` +acme:sftp +shop +order.csv +they are repeats +8 +maria`, d.as("maria", 0, "feeds"), "seven dismissed, and one held")
	require.NotContains(t, d.as("beta", 0, "feeds"), feed)
	d.shows("held by the answer", "feeds", "files", feed)

	require.Contains(t, d.decide(0, "feeds", "forget", feed), "they are repeats")
	d.decide(1, "feeds", "forget", feed)
	d.shows(feed, "actions", "--kind=feed.answer", "-o", "json")

	t.Log("an older file does not go behind a newer one unasked")
	const changed = shopOrder + "B-200;1\n"
	outdated := d.upload("shop/order.csv", shopOrder, "shop/order.csv", shopOrder, "shop/order.csv", changed)[0].Place
	require.Contains(t, d.decide(1, "release", outdated, "--always"), "later file")
	require.Regexp(t, feed+`.*each one counts`, d.as("maria", 0, "feeds"))
	d.decide(0, "dismiss", "--feed", feed)
	delivered(changed)

	t.Log("a later list with other contents is not dismissed along with the copies")
	const sold = "item;stock\nA-100;4\n"
	lists := d.upload("depot/stock.csv", sold, "depot/stock.csv", stockList, "depot/stock.csv", stockList, "depot/stock.csv", sold)
	require.Contains(t, d.decide(1, "release", lists[1].Place, "--always", "--others=dismiss"), "left open: 1")
	require.Len(t, d.openItems(), 1)
	d.decide(0, "release", lists[3].Place)
	delivered(sold, stockList, sold)

	t.Log("nor is an earlier one, which may be another site's")
	const north, south = "site;stock\nN;1\n", "site;stock\nS;1\n"
	sites := d.upload("sites/s-1.csv", north, "sites/s-2.csv", south, "sites/s-1.csv", north, "sites/s-2.csv", south, "sites/s-2.csv", south)
	require.Regexp(t, `(?s)s-#\.csv.*left open: 1`, d.decide(1, "release", sites[4].Place, "--always", "--others=dismiss"))
	require.Len(t, d.openItems(), 1)
	delivered(north, south, south)

	t.Log("an answer for one content leaves the feed's other files alone")
	d.decide(2, "dismiss", sites[2].Place, "--this-content")
	require.Contains(t, d.decide(0, "dismiss", sites[3].Place, "--always", "--this-content"), "still wait: 1")
	sitesFeed := d.openItems()[0].Feed
	d.decide(0, "feeds", "forget", sitesFeed, "--only=wide")
	d.decide(0, "release", d.upload("sites/s-1.csv", north)[0].Place, "--always", "--this-content", "--others=send")
	decided := d.upload("sites/s-1.csv", north, "sites/s-2.csv", south)
	d.decide(0, "release", decided[0].Place, "--always", "--this-content")
	delivered(north, north, north)
	require.Equal(t, 2, strings.Count(d.decide(0, "feeds", "forget", sitesFeed), "of this file"))
	d.shows(decided[1].Place, "feeds", "held", sitesFeed)
	d.shows(sitesFeed, "feeds", "--forgotten")

	d.upload("kiosk/order.csv", shopOrder)
	require.Regexp(t, `kiosk .*shop`, d.as("maria", 0, "review"), "it equals another sender's")
}
