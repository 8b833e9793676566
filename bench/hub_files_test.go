package main

import (
	"bytes"
	"compress/zlib"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/testwrap"
)

// fileKind makes files that are all different documents.
type fileKind struct {
	count int // in a round
	file  func(n int64) []byte
}

func fileKinds() map[string]fileKind {
	const smallBytes = 2000
	flow := &traffic.Flows()[0]
	ubl := func(n int64) []byte { return traffic.UBL(flow, n, *xmlBytes) }
	toInvoice := strings.NewReplacer("ORDERS", "INVOIC", "BGM+220", "BGM+380")

	return map[string]fileKind{
		"edifact": {*perRound * 4, func(n int64) []byte {
			return []byte(toInvoice.Replace(string(traffic.Interchange(flow, n, smallBytes))))
		}},
		"csv": {*perRound * 4, func(n int64) []byte { return stockList(n, smallBytes) }},
		"ubl": {*perRound, ubl},
		"sbdh": {*perRound, func(n int64) []byte {
			_, root, _ := strings.Cut(string(ubl(n)), "?>")
			return []byte(testwrap.SBDH(int(n), root))
		}},
		"zip":     {*perRound, func(n int64) []byte { return []byte(testwrap.NamedZIP(1, "invoice.xml", string(ubl(n)))) }},
		"mail":    {*perRound, func(n int64) []byte { return mailed(n, ubl(n)) }},
		"facturx": {*perRound / 4, func(n int64) []byte { return facturX(ciiInvoice(n, *xmlBytes), *pdfBytes) }},
	}
}

func stockList(n int64, size int) []byte {
	file := []byte("list;article;quantity\n")
	for line := int64(1); len(file) < size; line++ {
		file = fmt.Appendf(file, "%d;40123450%05d;%d\n", n, line, n*line%997)
	}
	return file
}

// mailed breaks the attachment's base64 into lines, as mail programs do.
func mailed(n int64, file []byte) []byte {
	encoded := base64.StdEncoding.AppendEncode(nil, file)
	lines := bytes.Join(slices.Collect(slices.Chunk(encoded, 76)), []byte("\r\n"))
	mail := testwrap.Mail(int(n), "Our invoice is attached.", string(file))
	return bytes.Replace([]byte(mail), encoded, lines, 1)
}

func ciiInvoice(n int64, size int) []byte {
	const start = "<r:SupplyChainTradeTransaction>"
	const item = `<IncludedSupplyChainTradeLineItem><AssociatedDocumentLineDocument><LineID>%d</LineID></AssociatedDocumentLineDocument>` +
		`<SpecifiedTradeProduct><Name>Article %d</Name></SpecifiedTradeProduct></IncludedSupplyChainTradeLineItem>`
	head, tail, _ := strings.Cut(testwrap.Invoice(int(n), "DE89370400440532013000"), start)
	invoice := []byte(head + start)
	for line := int64(1); len(invoice)+len(tail) < size; line++ {
		invoice = fmt.Appendf(invoice, item, line, n*line%99_991)
	}
	return append(invoice, tail...)
}

// facturX deflates the invoice, and fills the PDF up with an image that cannot be compressed.
func facturX(invoice []byte, size int) []byte {
	var packed bytes.Buffer
	w := zlib.NewWriter(&packed)
	_, _ = w.Write(invoice) // a buffer returns no error
	_ = w.Close()
	image := make([]byte, max(0, size-packed.Len()))
	_, _ = rand.Read(image) // it never fails

	objects := []string{
		"<</Type/Catalog/Pages 4 0 R/AF[2 0 R]/Names<</EmbeddedFiles<</Names[(factur-x.xml) 2 0 R]>>>>>>",
		"<</Type/Filespec/F(factur-x.xml)/EF<</F 3 0 R>>>>",
		fmt.Sprintf("<</Type/EmbeddedFile/Filter/FlateDecode/Length %d>>stream\n%s\nendstream", packed.Len(), packed.Bytes()),
		"<</Type/Pages/Count 1/Kids[5 0 R]>>",
		"<</Type/Page/Parent 4 0 R/Resources<</XObject<</Logo 6 0 R>>>>>>",
		fmt.Sprintf("<</Subtype/Image/Filter/DCTDecode/Length %d>>stream\n%s\nendstream", len(image), image),
	}
	pdf := []byte("%PDF-1.7\n")
	table := fmt.Appendf(nil, "xref\n1 %d\n", len(objects))
	for i, object := range objects {
		table = fmt.Appendf(table, "%010d 00000 n \n", len(pdf))
		pdf = fmt.Appendf(pdf, "%d 0 obj\n%s\nendobj\n", i+1, object)
	}
	return fmt.Appendf(pdf, "%strailer\n<</Size %d/Root 1 0 R>>\nstartxref\n%d\n%%%%EOF\n", table, len(objects)+1, len(pdf))
}
