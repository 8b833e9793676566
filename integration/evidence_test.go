package integration

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

// TestQueueAndEvidenceFollowADocument has an order that is rejected, redriven, changed and
// replayed, beside a truncated file. In the end no payload is left.
func TestQueueAndEvidenceFollowADocument(t *testing.T) {
	t.Parallel()
	const strict, lenient = `- {match: "acme:x", aliases: [document], extractors: [x12]`, `- {match: "acme:x", aliases: [document], extractors: [edifact]`
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: strict + "}"}), true)
	o.f = o.start(t, 0)
	numbered := func(quantity int) message {
		m := order("acme:x", "77001", quantity)
		m.Value = []byte(strings.Replace(string(m.Value), "BGM+220+", "BGM+220+ORD-", 1))
		return m
	}
	first := numbered(5)
	first.Time = time.Now().Add(-6 * time.Hour)
	at := o.feed(t, first, cutOrder("beta:edifact", "77002"))
	o.changeRules(t, strict, lenient)
	o.resent(t, "redrive", at[0].String())
	o.produce(t, numbered(6))
	o.awaitSQL(t, `select max(w_offset) = max(d_offset) and exists (select from dedup_sighting where status = 'DRIFT') from dedup_position`)
	o.command(t, nil, "replay", "--topic", o.raw[0], "--offsets", "0:0-2", "--id", "INC-91", "--reason", "the ERP lost a day")
	for _, topic := range []string{o.raw[0], o.clean[0], o.duplicates, o.deadLetter} {
		o.deleteRecords(t, topic, 0, -1)
	}

	queue := func(query string) (all []string) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, o.f.url+"/v1/review"+query, http.NoBody)
		require.NoError(t, err)
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		defer response.Body.Close()
		var page client.ReviewPage
		require.NoError(t, json.NewDecoder(response.Body).Decode(&page))
		for _, item := range page.Items {
			all = append(all, item.Partner+" "+item.Document)
		}
		return all
	}
	require.Equal(t, []string{"4098765000014:14 ", "4098765000014:14 ORD-PO77001"}, queue("?partner=4098765000014:14"))

	for _, subject := range [][]string{{"acme:x", first.Want.Key}, {at[0].String()}} {
		page := o.try(t, nil, append([]string{"explain", "-o", "html", "--server", o.f.url}, subject...)...).stdout
		require.Contains(t, page, "<h1><bdi>Order ORD-PO77001<")
		require.Contains(t, page, "arrived 2 times")
		arrived := first.Time.UTC().Format(time.DateTime)
		require.Regexp(t, `(?s)`+arrived+`.*Rejected\..*`+arrived+`.*Accepted\..*This is copy 1.*Check copy 1 again.*Replay: deliver copy 2 again.*the ERP lost a day`, page)
	}
}
