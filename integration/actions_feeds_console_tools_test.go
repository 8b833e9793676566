//go:build tools

package integration

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/testwrap"
)

// sendAt produces a record with a timestamp, and with headers as pairs of name and value.
func (d desk) sendAt(at time.Time, value string, headers ...string) {
	rec := &kgo.Record{Topic: d.raw[0], Key: []byte("acme:sftp"), Value: []byte(value), Timestamp: at}
	for pair := range slices.Chunk(headers, 2) {
		rec.Headers = append(rec.Headers, kgo.RecordHeader{Key: pair[0], Value: []byte(pair[1])})
	}
	require.NoError(d.t, d.client.ProduceSync(d.t.Context(), rec).FirstErr())
}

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
		longName = "purchasing.central-warehouse@northern-food-wholesale.example/" +
			"Purchase_Orders_Central_Warehouse_Frozen_Goods_Northern_Region_Including_Consignment_Stock_Automatic_Export_Do_Not_Edit_2027-01-04.pdf"
		scan = "\x00\x01a scanned order"
	)
	d.decide(0, "release", d.uploadCopies(3, longName, scan)[2], "--always")
	d.uploadCopies(20, longName, scan)

	invoice := string(invoicePayableTo("DE89370400440532013000").Value)
	earlier := strings.Replace(strings.Replace(invoice, "INV-7", "INV-6", 1), "UNB+UNOC:3+", "UNB+UNOC:3+1", 1)
	d.upload("globex/1.edi", earlier, "globex/2.edi", strings.Replace(earlier, "86:50", "86:60", 1),
		"globex/3.edi", invoice, "globex/4.edi", string(invoicePayableTo(otherAccount).Value))

	const entry = "62299999999270011        0000184000V1             IDA MARLOWE             099999999000000"
	d.sendAt(time.Now(), entry+"1\n", "dedup-key", "ENTRY-1")
	d.sendAt(time.Now(), entry+"2\n", "dedup-key", "ENTRY-1")

	const looping = "item;qty\nA;5\n"
	for range 2 {
		d.sendAt(time.Now().Add(-7*time.Hour), looping, "dedup-sender", "looper", "dedup-file-name", "PO-102.csv")
	}
	newOrder := d.uploadCopies(3, "looper/PO-103.csv", looping)
	require.Contains(t, d.decide(1, "dismiss", newOrder[2], "--always", "--this-content"), "copies left open: 1")
	require.Contains(t, d.decide(1, "dismiss", newOrder[0], "--always", "--this-content"), "dedup release "+newOrder[0])
	before := len(d.received())

	browse(t, "feeds.test.js", map[string]string{"server": d.f.url})
	require.Equal(t, []string{stockList, standing, standing, shopOrder, looping, "", testwrap.SevenZip(), shopOrder, shopOrder}, d.received()[before:])

	var verdicts []string
	for _, r := range d.upload("globex/stock-12.csv", stockList, "webshop/order.csv", shopOrder, "canteen/milk.csv", standing, longName, scan) {
		verdicts = append(verdicts, r.Verdict)
	}
	require.Equal(t, []string{"NEW", "SEEN", "DRIFT", "SEEN"}, verdicts, "the canteen's answer was forgotten")
}
