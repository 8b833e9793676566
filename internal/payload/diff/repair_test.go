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
