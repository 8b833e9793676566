//go:build tools

package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/testwrap"
)

func TestAClerkAnswersOnce(t *testing.T) {
	t.Parallel()
	const prices, newPrices, standing = "item;price\nA-100;9\n", "item;price\nA-100;8\n", "item;boxes\nMILK;6\n"
	d := newDesk(t)
	d.uploadCopies(13, "webshop/order.csv", shopOrder)
	d.upload("globex/stock-8.csv", stockList+"B-200;1\n", "globex/stock-9.csv", stockList, "globex/stock-10.csv", stockList, "globex/stock-11.csv", stockList,
		"initech/prices.csv", prices, "initech/prices.csv", prices, "initech/prices.csv", newPrices, "initech/prices.csv", newPrices,
		"kiosk/order.csv", shopOrder, "<i>depot/done.ok", "", "globex/scans.7z", testwrap.SevenZip())
	d.uploadCopies(3, "canteen/milk.csv", standing)

	const (
		longName = "purchasing.central-warehouse@northern-food-wholesale.example/Purchase_Orders_Central_Warehouse_Frozen_Goods_Northern_Region_2027-01-04.pdf"
		scan     = "\x00\x01a scanned order"
	)
	d.decide(0, "release", d.uploadCopies(3, longName, scan)[2], "--always")
	d.uploadCopies(20, longName, scan)

	invoice := string(invoicePayableTo("DE89370400440532013000").Value)
	earlier := strings.Replace(strings.Replace(invoice, "INV-7", "INV-6", 1), "UNB+UNOC:3+", "UNB+UNOC:3+1", 1)
	d.upload("globex/1.edi", earlier, "globex/2.edi", strings.Replace(earlier, "86:50", "86:60", 1),
		"globex/3.edi", invoice, "globex/4.edi", string(invoicePayableTo(otherAccount).Value))
	before := len(d.received())

	browse(t, "feeds.test.js", map[string]string{"server": d.f.url})
	require.Equal(t, []string{stockList, standing, standing, shopOrder, "", testwrap.SevenZip(), shopOrder, shopOrder}, d.received()[before:])

	var verdicts []string
	for _, r := range d.upload("globex/stock-12.csv", stockList, "webshop/order.csv", shopOrder, "canteen/milk.csv", standing, longName, scan) {
		verdicts = append(verdicts, r.Verdict)
	}
	require.Equal(t, []string{"NEW", "SEEN", "DRIFT", "SEEN"}, verdicts, "the canteen's answer was forgotten")
}
