package container

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
)

// pdfAttaching has one page, and attachments whose names say nothing.
func pdfAttaching(page string, streams ...string) []byte {
	var specs []byte
	for i := range streams {
		specs = fmt.Appendf(specs, "<</F(file %d)/EF<</F %[1]d 0 R>>>>", i+3)
	}
	root := fmt.Sprintf("<</AF[%s]/Pages<</Kids[<</Contents 2 0 R>>]>>>>", specs)
	return []byte(pdfOf(append([]string{root, stream("", page)}, streams...)...))
}

func TestAPDFsDocumentIsFoundByItsContent(t *testing.T) {
	t.Parallel()
	open := func(page string, streams ...string) Opened { return Reader{}.open(pdfAttaching(page, streams...)) }
	bill, order := attachment(invoice), attachment(testwrap.XMLIDocs(1))
	photo, notes := stream("/Filter/DCTDecode", "JFIF"), attachment("<notes/>")

	require.Equal(t, Open([]byte(facturX(invoice))), open("a", bill))
	require.Equal(t, open("a", bill), open("b", bill, bill))
	require.Equal(t, msgkey.PDFNoInvoice, Open(pdfAttaching("a", bill)).Code, "before key version 7")

	for _, other := range []string{order, photo, notes} {
		require.Equal(t, invoice, string(open("a", other, bill).Content))
		require.NotNil(t, open("a", other, bill).Attachments)
	}
	otherSyntax := attachment(inZUGFeRD1())
	require.Empty(t, open("a", bill, otherSyntax).Code)
	require.Equal(t, open("a", otherSyntax, bill), open("a", bill, otherSyntax))
	require.NotEqual(t, open("invoice 1", order).Pages, open("invoice 2", order).Pages)

	require.Equal(t, Opened{Code: msgkey.PDFNoInvoice}, open("a", photo, notes, attachment(strings.Repeat("a", maxUnpacked+1))))
	require.Equal(t, refused(msgkey.PDFMultipleInvoices), open("a", bill, attachment(testwrap.Invoice(2, "A"))))
}

// Key version 7 must not change what version 6 finds in a PDF.
func FuzzPDFAnyName(f *testing.F) {
	f.Add(pdfAttaching("a", stream("", invoice), attachment("<notes/>")))
	f.Add([]byte(facturX(invoice)))
	f.Fuzz(func(t *testing.T, file []byte) {
		now := Reader{}.open(file)
		if before := Open(file); before.Code == "" {
			require.Equal(t, before, now)
		}
	})
}
