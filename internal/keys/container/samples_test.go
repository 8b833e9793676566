package container

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"fmt"
	"strings"
)

const invoice = `<r:CrossIndustryInvoice xmlns:r="urn:un:unece:uncefact:data:standard:CrossIndustryInvoice:100"
 xmlns="urn:un:unece:uncefact:data:standard:ReusableAggregateBusinessInformationEntity:100" xmlns:u="urn:un:unece:uncefact:data:standard:UnqualifiedDataType:100">
<r:ExchangedDocument><ID>17</ID><TypeCode>380</TypeCode><IssueDateTime><u:DateTimeString format="102">20261102</u:DateTimeString></IssueDateTime></r:ExchangedDocument>
<r:SupplyChainTradeTransaction><ApplicableHeaderTradeAgreement><SellerTradeParty>
<SpecifiedTaxRegistration><ID schemeID="VA">DE111111125</ID></SpecifiedTaxRegistration>
</SellerTradeParty></ApplicableHeaderTradeAgreement></r:SupplyChainTradeTransaction></r:CrossIndustryInvoice>`

const invoiceKey = "cii:inv/vat:DE111111125/17/2026-11-02"

func gzipped(text string) string {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	_, _ = z.Write([]byte(text))
	_ = z.Close()
	return b.String()
}

func deflated(text string) string {
	var b bytes.Buffer
	z, _ := zlib.NewWriterLevel(&b, zlib.BestSpeed)
	_, _ = z.Write([]byte(text))
	_ = z.Close()
	return b.String()
}

func der(tag byte, content ...string) string {
	all := strings.Join(content, "")
	return string(append([]byte{tag}, berLength(len(all))...)) + all
}

func streamed(tag byte, content ...string) string {
	return string([]byte{tag, berIndefinite}) + strings.Join(content, "") + "\x00\x00"
}

// cms returns SignedData with one signer, whose signature is never looked at. enclose
// writes the outer elements.
func cms(enclose func(byte, ...string) string, content ...string) string {
	const data, one = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x01", "\x02\x01\x01"
	algorithm := der(0x30, data)
	signer := der(0x30, one, der(0x30, der(0x30), one), algorithm, algorithm, der(0x04, "signature"))
	return enclose(0x30, cmsSigned, enclose(0xA0, enclose(0x30, one, der(0x31), enclose(0x30, data, strings.Join(content, "")), der(0x31, signer))))
}

func signed(text string) string { return cms(der, der(0xA0, der(0x04, text))) }

func signedInChunks(chunks ...string) string {
	for i := range chunks {
		chunks[i] = der(0x04, chunks[i])
	}
	return cms(streamed, streamed(0xA0, streamed(0x24, chunks...)))
}

func stream(entries, content string) string {
	return fmt.Sprintf("<<%s/Length %d>>stream\n%s\nendstream", entries, len(content), content)
}

const (
	catalog  = "<</Type/Catalog/Names<</EmbeddedFiles<</Kids[<</Names[(a) 2 0 R]>>]>>>>>>"
	fileSpec = "<</F(factur-x.xml)/EF<</F 3 0 R>>>>"
)

func attachment(xml string) string {
	return stream("/Type/EmbeddedFile/Filter/FlateDecode", deflated(xml))
}

// revised appends a revision to a PDF. Objects are numbered from 1; an empty one is left out.
func revised(pdf, trailer string, objects ...string) string {
	if at := strings.LastIndex(pdf, "\nxref"); at >= 0 {
		trailer = fmt.Sprintf("/Prev %d%s", at+1, trailer)
	}
	table := "xref\n"
	for i, o := range objects {
		if o != "" {
			table += fmt.Sprintf("%d 1\n%010d 00000 n \n", i+1, len(pdf))
			pdf += fmt.Sprintf("%d 0 obj\n%s\nendobj\n", i+1, o)
		}
	}
	return fmt.Sprintf("%s%strailer\n<</Size 9/Root 1 0 R%s>>\nstartxref\n%d\n%%%%EOF\n", pdf, table, trailer, len(pdf))
}

func pdfOf(objects ...string) string { return revised("%PDF-1.7\n", "", objects...) }

func facturX(xml string) string { return pdfOf(catalog, fileSpec, attachment(xml)) }

// packedPDF has its catalog and file specification in an object stream, and a table stream
// with further entries.
func packedPDF(spec, entries string, streamRow func(at int) string) string {
	pdf := "%PDF-2.0\n"
	third := len(pdf)
	pdf += "3 0 obj" + attachment(invoice) + "\nendobj\n"
	fourth, index := len(pdf), fmt.Sprintf("1 0 2 %d ", len(catalog))
	pdf += "4 0 obj" + stream(fmt.Sprintf("/Type/ObjStm/N 2/First %d/Filter/FlateDecode", len(index)), deflated(index+catalog+spec)) + "\nendobj\n"
	rows := "\x00\x00\x00\x00" + "\x02\x00\x04\x00" + "\x02\x00\x04\x01" + plainRow(third) + streamRow(fourth)
	return fmt.Sprintf("%s5 0 obj%s\nendobj\nstartxref\n%d\n%%%%EOF", pdf, stream("/Type/XRef/Size 5/W[1 2 1]/Root 1 0 R/Filter/FlateDecode"+entries, deflated(rows)), len(pdf))
}

func plainRow(at int) string { return string([]byte{1, byte(at >> 8), byte(at), 0}) }
