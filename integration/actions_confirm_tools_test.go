//go:build tools

package integration

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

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

// TestWhatAClerkConfirmsHappens runs browser/confirm.test.js.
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
}
