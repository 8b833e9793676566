package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// feedProbes are the requests about a feed and one of its waiting files, and about changed accounts.
func feedProbes(feed, place string) []string {
	return []string{
		"GET /v1/review/accounts", "GET /v1/review/feeds", "GET /v1/review?feed=" + feed,
		"GET /v1/feeds", "GET /v1/feeds/files?feed=" + feed, "GET /v1/feeds/held?feed=" + feed,
		"GET /v1/feeds/preview?place=" + place,
		`POST /v1/feeds/answer {"place":"` + place + `","answer":"repeats","reason":"r"}`,
		`POST /v1/feeds/forget {"feed":"` + feed + `","reason":"r"}`,
	}
}

//suite:full
func TestFeedsAreKeptFromOtherTenants(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	stock := d.uploadCopies(4, "globex/stock.csv", stockList)
	d.decide(0, "dismiss", stock[2])
	d.decide(0, "release", stock[3], "--always")
	d.upload("globex/1.edi", string(invoicePayableTo(usualAccount).Value), "globex/2.edi", string(invoicePayableTo(otherAccount).Value))
	server, probes := &hub{api: d.f}, feedProbes(d.openItems()[0].Feed, stock[1])

	answers := server.request(t, "maria", "GET /v1/feeds")
	for _, probe := range probes {
		answer := server.request(t, "beta", probe)
		require.Regexp(t, "^(200|403|404) ", answer, probe)
		require.NotRegexp(t, `acme|globex|stock|"lines"`, answer, probe)
	}
	require.Equal(t, answers, server.request(t, "maria", "GET /v1/feeds"))
	require.Len(t, d.openItems(), 2)

	for _, probe := range probes {
		want := "^200 .*acme"
		if strings.HasPrefix(probe, "GET /v1/feeds/preview") { // it has only the file's content
			want = `^200 .*"lines":\["`
		}
		require.Regexp(t, want, server.request(t, "maria", probe), probe)
	}
}
