//go:build tools

package integration

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/dev/testwrap"
)

func orderWithTotal(scope, id string, total int) message {
	return keyed(scope, id, fmt.Appendf(nil, `{"id":%q,"total":%d}`, id, total))
}

// requirePaymentsStayOpen releases a changed payment file along with another item, in each way but the console's.
func (d desk) requirePaymentsStayOpen(payments, other string) {
	t := d.t
	answer, err := d.f.post(t.Context(), "/v1/release", "maria", client.ReleaseRequest{Places: []string{payments, "no/such/place"}, Reason: "all"})
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(answer), "payment file")

	require.Contains(t, d.decide(1, "release", payments, other, "--dry-run"), "payment file")
	i := slices.IndexFunc(d.openItems(), func(x client.ReviewItem) bool { return x.Place == payments })
	require.Contains(t, d.decide(1, "release", "--reason-code", d.openItems()[i].Reason, "--flow", "sftp"), "payment file")
	require.Contains(t, d.decide(0, "release", payments, "--dry-run"), "payment file")
}

// TestWhatAClerkConfirmsHappens runs browser/confirm.test.js and browser/changed.test.js.
func TestWhatAClerkConfirmsHappens(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.invoiceOver("as2", "INV-7", "20260601", 1)
	overVAN := d.invoiceOver("van", "INV-7", "20260601", 1).Origin.String()
	run := testwrap.Pain(1, "DE89370400440532013000")
	payments := d.upload("bank/run-1.xml", run, "bank/run-2.xml", strings.Replace(run, "<CdtrAcct>", "<Amt>999</Amt><CdtrAcct>", 1))[1].Place
	lists := d.upload(slices.Repeat([]string{"webshop/stock.csv", "item;stock\nA-100;5\n"}, 4)...)
	plain := d.feed(t,
		orderWithTotal("acme:shop", "order-9", 100), orderWithTotal("acme:shop", "order-9", 120), orderWithTotal("acme:shop", "order-9", 150),
		orderWithTotal("acme:shop", "order-7", 1), orderWithTotal("acme:shop", "order-7", 2),
		orderWithTotal("beta:shop", "order-1", 1), orderWithTotal("beta:shop", "order-1", 2))
	d.requirePaymentsStayOpen(payments, plain[4].String())
	before := len(d.received())

	browse(t, "confirm.test.js", map[string]string{
		"server": d.f.url, "payments": payments, "older": plain[1].String(), "newer": plain[2].String(), "other": plain[4].String(), "beta": plain[6].String(),
		"overVAN": overVAN,
	})

	require.Contains(t, d.decide(1, "release", lists[3].Place, "--always"), "They are repeats")
	var totals []int
	for _, value := range d.received()[before:] {
		var order struct{ Total int }
		_ = json.Unmarshal([]byte(value), &order) // the payment file counts as 0
		totals = append(totals, order.Total)
	}
	require.Equal(t, []int{2, 0, 150, 120, 2}, totals)

	d.requireDecisionsRestOnWhatWasShown(overVAN)
}

// requireDecisionsRestOnWhatWasShown gives each of two clerks the same cases. A place is named "CLERK CASE".
func (d desk) requireDecisionsRestOnWhatWasShown(overVAN string) {
	t := d.t
	fixture := map[string]string{"server": d.f.url, "overVAN": overVAN}
	clerks := []string{"maria", "anna"}
	var files, names []string
	for _, clerk := range clerks {
		for _, feed := range []string{"released", "dismissed", "same", "loop", "late"} {
			for i := range 3 {
				files = append(files, clerk+"-"+feed+"/list.csv", "item;note\nA-100;"+clerk+" "+feed+"\n")
				names = append(names, fmt.Sprintf("%s %s %d", clerk, feed, i))
			}
		}
	}
	for i, sent := range d.upload(files...) {
		fixture[names[i]] = sent.Place
	}

	longID := "order-" + strings.Repeat("x", 150)
	for _, clerk := range clerks {
		scope := "acme:" + clerk
		refund := func(account string) message { return keyed(scope, "refund", fmt.Appendf(nil, `{"iban":%q}`, account)) }
		at := d.feed(t, orderWithTotal(scope, longID, 100), orderWithTotal(scope, longID, 120), orderWithTotal(scope, longID, 150),
			orderWithTotal(scope, "parcel", 1), orderWithTotal(scope, "resent", 1), refund(usualAccount), refund(otherAccount))
		for i, name := range []string{"100", "120", "150", "parcel", "resent", "refund", "account"} {
			fixture[clerk+" "+name] = at[i].String()
		}
	}

	partner := httptest.NewServer(d.partnerOnRequest())
	defer partner.Close()
	fixture["partner"] = partner.URL

	d.requireOnlyThePageIsChecked()
	start := "--unchanged-since=" + time.Now().Format(time.RFC3339Nano)
	before := len(d.received())
	browse(t, "changed.test.js", fixture)

	const forEachClerk = 10 // five files, 150 twice, the parcel again, the refund, and the partner's resend
	require.Len(t, d.received(), before+len(clerks)*forEachClerk)
	for _, command := range [][]string{
		{"release", fixture["maria 120"], "--again"},
		{"release", fixture["maria dismissed 1"], "--always"},
		{"dismiss", fixture["maria released 1"], "--always"},
		{"dismiss", fixture["maria account"]},
		{"reject", fixture["maria parcel"]},
		{"reopen", "acme:maria", "parcel"},
	} {
		require.Contains(t, d.decide(1, append(command, start)...), "anna has ")
	}
}

// partnerOnRequest lets a browser test have a record sent while a dialog is open.
func (d desk) partnerOnRequest() http.Handler {
	send := func(r *http.Request, m message) {
		rec := &kgo.Record{Topic: d.raw[0], Key: []byte(m.Key), Value: m.Value, Headers: m.Headers}
		if err := d.client.ProduceSync(r.Context(), rec).FirstErr(); err != nil {
			d.t.Error(err) // a handler must not end the test
		}
	}

	mux := http.NewServeMux()
	mux.HandleFunc("/resend/{clerk}", func(_ http.ResponseWriter, r *http.Request) {
		send(r, orderWithTotal("acme:"+r.PathValue("clerk"), "resent", 1))
	})
	mux.HandleFunc("/file/{clerk}", func(_ http.ResponseWriter, r *http.Request) {
		clerk := r.PathValue("clerk")
		send(r, message{Key: "acme:sftp", Value: []byte("item;note\nA-100;" + clerk + " late\n"), Headers: []kgo.RecordHeader{
			{Key: "dedup-sender", Value: []byte(clerk + "-late")}, {Key: "dedup-file-name", Value: []byte("list.csv")},
		}})
	})
	return mux
}

// requireOnlyThePageIsChecked needs a changed account that nobody has asked about, in the third row.
func (d desk) requireOnlyThePageIsChecked() {
	server := &hub{api: d.f}
	const onePage = "GET /v1/review/accounts?flow=maria&limit=2"
	require.Regexp(d.t, `^200 .*"items":\[\].*"unchecked":1`, server.request(d.t, "anna", onePage))
	require.Contains(d.t, server.request(d.t, "anna", "GET /v1/review/accounts?flow=maria"), "hdr:refund")
	require.Contains(d.t, server.request(d.t, "anna", onePage), "hdr:refund")
}
