package diff

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestARepairedEnvelopeIsNamed(t *testing.T) {
	t.Parallel()
	notes := func(sent string, count int) string {
		const text = "UNB+UNOC:3+A+B+261102:%s+1'UNH+1+INVOIC:D:96A:UN'BGM+380+42'UNT+%d+1'UNZ+1+1'"
		return strings.Join(comparePayloads(fmt.Appendf(nil, text, sent, count), fmt.Appendf(nil, text, "1000", 3)).Notes, " ")
	}
	require.Contains(t, notes("0930", 8), "repair")
	require.NotContains(t, notes("0930", 3), "repair")
}

// A clerk who is told of a repair releases the copy, and the receiver gets the invoice twice.
func TestIndentationIsNoRepair(t *testing.T) {
	t.Parallel()
	const (
		invoice = `<Invoice xmlns="urn:oasis:names:specification:ubl:schema:xsd:Invoice-2"><ID>42</ID><Note></Note></Invoice>`
		header  = `<StandardBusinessDocument xmlns="http://www.unece.org/cefact/namespaces/StandardBusinessDocumentHeader">` +
			`<StandardBusinessDocumentHeader><HeaderVersion>%s</HeaderVersion>` +
			`<DocumentIdentification><InstanceIdentifier>%s</InstanceIdentifier></DocumentIdentification></StandardBusinessDocumentHeader>`
	)
	indented := func(text string) string {
		return "<?xml version=\"1.0\"?>\n" + strings.ReplaceAll(strings.ReplaceAll(text, "<Note></Note>", "<Note/>"), "><", ">\r\n\t<")
	}
	wrapped := func(version, id string) string {
		return fmt.Sprintf(header, version, id) + invoice + "</StandardBusinessDocument>"
	}
	for name, c := range map[string]struct {
		original, resent string
		isRepair         bool
	}{
		"bare":               {invoice, indented(invoice), false},
		"in a new envelope":  {wrapped("1.0", "a"), indented(wrapped("1.0", "b")), false},
		"corrected envelope": {wrapped("7", "a"), indented(wrapped("1.0", "b")), true},
		"corrected xmlns":    {strings.Replace(invoice, "Invoice-2", "Invoice", 1), indented(invoice), true},
	} {
		result := comparePayloads([]byte(c.original), []byte(c.resent))
		require.Zero(t, result.ChangeCount, name)
		require.Equal(t, c.isRepair, strings.Contains(result.Summary(), "repair"), "%s: %s", name, result.Summary())
	}
}

func TestAnotherAttachmentIsNamed(t *testing.T) {
	t.Parallel()
	with := func(hours string) []byte {
		pdf, table := "%PDF-1.7\n", "xref\n1 3\n"
		for i, object := range []string{
			"<</AF[<</F(factur-x.xml)/EF<</F 2 0 R>>>><</F(hours.csv)/EF<</F 3 0 R>>>>]>>",
			"<</Length 4>>stream\n<a/>\nendstream", "<</Length 1>>stream\n" + hours + "\nendstream",
		} {
			table += fmt.Sprintf("%010d 00000 n \n", len(pdf))
			pdf += fmt.Sprintf("%d 0 obj\n%s\nendobj\n", i+1, object)
		}
		return fmt.Appendf(nil, "%s%strailer\n<</Size 4/Root 1 0 R>>\nstartxref\n%d\n%%%%EOF\n", pdf, table, len(pdf))
	}
	require.Contains(t, comparePayloads(with("8"), with("9")).Summary(), "PDF attachments")
}
