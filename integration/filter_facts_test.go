package integration

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/inbox"
	"dedupledger/internal/dev/testwrap"
)

// factsText joins what the Go consumer reads in a record's headers.
func factsText(r *kgo.Record) string {
	f := inbox.FactsOf(r)
	return strings.Join([]string{f.Format, f.Type, f.Partner, f.Number, f.Wrappers, f.Member}, "|")
}

// describedFiles are different documents, each with its factsText.
func describedFiles() (files []message, facts []string) {
	bill := declaredTwin("Bill")
	change := replacing(documentIn(3, "ORDCHG", "230+C1+4", 3), "DTM+137:20261201:102", "RFF+ON:PO1")
	for _, c := range [][2]string{
		{testwrap.NamedZIP(1, "März/1.xml", ublTwin("Ü/1", "1")), "ubl|Invoice|ep:0088:42|%C3%9C%2F1|zip|M%C3%A4rz/1.xml"},
		{string(documentIn(1, "INVOIC", "380+R1+9", 1).Value), "edifact|INVOIC|ALPHA|R1||"},
		{string(documentIn(2, "ORDERS", "220+PO1+9", 1).Value), "edifact|ORDERS|ALPHA|PO1||"},
		{string(change.Value), "edifact|ORDCHG|ALPHA|C1||"},
		{testwrap.SBDH(1, testwrap.Invoice(2, "1")), "cii|Invoice|vat:DE111111125|R2|sbdh|"},
		{testwrap.FacturX(1, testwrap.Invoice(3, "1")), "cii|Invoice|vat:DE111111125|R3|pdf|"},
		{testwrap.Mail(1, "", testwrap.NamedZIP(1, "b.xml", bill("B1", "1"))), "xml|bill|42|B1|mime,zip|b.xml"},
		{bill(strings.Repeat("7", 250), "1"), "xml|bill|42|" + strings.Repeat("7", 199) + "~||"},
		{"item;stock\nbread;3\n", "text|stock|M%C3%BCller%20AG|||"},
		{"article;price\nbread;3\n", "text||M%C3%BCller%20AG|||"},
	} {
		file := cameAs(acmeFile(c[0]), "acme:edi", "Dedup-Type", "forged")
		file.Headers = append(file.Headers, kgo.RecordHeader{Key: "dedup-sender", Value: []byte("Müller AG")})
		files = append(files, file)
		facts = append(facts, c[1])
	}
	return files, facts
}

//suite:full
func TestEveryCopySaysWhatItIs(t *testing.T) {
	t.Parallel()
	h := newTypedHub(t)
	files, want := describedFiles()
	requireFacts := func(want []string, records []*kgo.Record) {
		t.Helper()
		var got []string
		for _, r := range records {
			got = append(got, factsText(r))
			require.NotEqual(t, "forged", header(r, "Dedup-Type"))
		}
		require.Equal(t, want, got)
	}

	at := h.feed(t, files...)
	requireFacts(want, h.delivered())
	h.feed(t, files...)
	requireFacts(want, h.committed(t, h.duplicates))

	for i, topic := range []string{h.raw[0], h.clean[0]} {
		h.clerk(0, "replay", "--topic", topic, "--offsets", "0:0-99")
		requireFacts(want, h.delivered()[(i+1)*len(want):])
	}

	h.reject(at[0].String())
	h.clerk(0, "release", at[0].String())
	h.clerk(0, "release", h.send(documentIn(9, "INVOIC", "380+R1+9", 2)))
	requireFacts(want[:2], h.delivered()[3*len(want):])

	h.replay(h.raw[0], "by-sender", 0, []string{"", ""}, "--partner", "Müller AG")

	zipped := client.Facts{Format: "ubl", Type: "Invoice", Partner: "ep:0088:42", Number: "%C3%9C%2F1", Wrappers: "zip", Member: "M%C3%A4rz/1.xml"}
	verdict, err := h.api().CheckDocument(t.Context(), &client.DocumentRequest{Scope: "acme:edi", Document: files[0].Value})
	require.NoError(t, err)
	require.Equal(t, zipped, verdict.Facts)

	var report struct {
		Documents [1]struct{ Facts client.Facts }
	}
	require.NoError(t, json.Unmarshal([]byte(h.printed("try", h.save("1.zip", files[0].Value), "-o", "json")), &report))
	require.Equal(t, zipped, report.Documents[0].Facts)
}

//suite:full
func TestReviewKnowsTheTypesOfTheHeaders(t *testing.T) {
	t.Parallel()
	h := newTypedHub(t)
	files, _ := describedFiles()
	const x12 = "ISA*00*          *00*          *ZZ*A              *ZZ*B              *261129*1030*U*00401*000000001*0*P*>~" +
		"GS*PC*A*B*20261129*1030*1*X*004010~ST*860*0001~BCH*04*SA*PO1***20261129~SE*3*0001~GE*1*1~IEA*1*000000001~"
	at := h.feed(t, append(files[:len(files)-2], // the keys of the last two name no type
		replacing(acmeFile(testwrap.Invoice(9, "1")), ">380<", ">381<"), documentIn(9, "INVRPT", "35+S1+9", 1), acmeFile(x12),
		acmeFile(testwrap.XMLIDocs(1)), acmeFile("MSH|^~\\&|LAB|N|HUB||202611020930||ORU^R01|17|P|2.5\rPID|1||42\r"))...)

	byType := map[string][]string{}
	for i, r := range h.delivered() {
		h.reject(at[i].String())
		byType[header(r, "dedup-type")] = append(byType[header(r, "dedup-type")], at[i].String())
	}
	require.Len(t, byType, 9)
	for name, want := range byType {
		page, err := h.api().Review(t.Context(), map[string][]string{"type": {strings.ToLower(name)}})
		require.NoError(t, err)
		var got []string
		for i := range page.Items {
			got = append(got, page.Items[i].Place)
		}
		require.ElementsMatch(t, want, got, name)
	}

	h.shows(byType["ORDCHG"][0], "review", "--type", "ORDCHG")
	h.clerk(0, "release", "--reason-code", "drift.rejected", "--type", "INVOIC")
	h.clerk(0, "dismiss", "--type", "bill")
	require.Contains(t, h.clerk(1, "dismiss", "--type", "stock"), "without a number")
	require.Contains(t, h.clerk(1, "release", "--reason-code", "drift.rejected", "--type", "INVIOC"), "no open item")
	h.clerk(1, "release", "--reason-code", "drift.rejected", "--partner", "ALPAH")
	h.clerk(2, "release", "--reason-code", "drift.rejected", "--type", "ORDERS", "--type", "ORDCHG")
	delete(byType, "INVOIC")
	delete(byType, "bill")
	h.waiting(slices.Concat(slices.Collect(maps.Values(byType))...)...)
}
