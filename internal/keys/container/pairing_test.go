package container

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
)

func invoiceNamed(number string) string {
	return strings.Replace(testwrap.Invoice(1, "A"), ">R1<", ">"+number+"<", 1)
}

func TestAFileStaysWithItsDocument(t *testing.T) {
	t.Parallel()
	const (
		forwarded = "Content-Type: message/rfc822\r\n\r\n"
		xmlPart   = "Content-Type: application/xml\r\n\r\n"
		csvPart   = "Content-Type: text/csv; name=t.csv\r\n\r\n"
		archive   = "7z\xBC\xAF\x27\x1C"
	)
	one, two, three := testwrap.Invoice(1, "A"), testwrap.Invoice(2, "A"), testwrap.Invoice(3, "A")
	zipped := func(files ...string) string { return testwrap.NamedZIP(1, files...) }
	inFolders := func(files ...string) string { return zipped(append(files, "a/i.xml", one, "b/i.xml", two)...) }

	for name, c := range map[string]struct{ file, want string }{
		"a folder for each":   {inFolders("a/t.pdf", "a", `b\t.pdf`, "b", "list.csv", "c"), "R1 i.xml t.pdf | R2 i.xml t.pdf | +list.csv"},
		"further down":        {zipped("a/xml/i.xml", one, "./a/pdf/t.pdf", "a", "b/i.xml", two), "R1 i.xml t.pdf | R2"},
		"inner ZIPs":          {zipped("a.zip", zipped("i.xml", one, "t.pdf", "a"), "b.zip", zipped("i.xml", two, "t.pdf", "b")), "R1 i.xml t.pdf | R2 i.xml t.pdf"},
		"unnamed inner ZIPs":  {testwrap.Mail(1, "", zipped("i.xml", one, "i.pdf", "a"), zipped("i.xml", two, "i.csv", "b")), "R1 i.xml i.pdf | R2 i.xml i.csv"},
		"forwarded mails":     {testwrap.MailOfParts(1, forwarded+testwrap.Mail(2, "Hello", one, "a"), forwarded+testwrap.Mail(3, "Hello", two)), "R1 document attachment | R2"},
		"an archive":          {inFolders("a/scans.zip", zipped("x", "a")), "R1 i.xml scans.zip | R2"},
		"an empty archive":    {inFolders("a/scans.zip", zipped()), "R1 | R2"},
		"an unreadable file":  {inFolders("a/scans.7z", archive), "R1 | R2 | +a/scans.7z"},
		"several in a folder": {inFolders("a/j.xml", three, "a/t.pdf", "a"), "R3 | R1 | R2 | +a/t.pdf"},
		"a batch":             {zipped("a/run.edi", twoEDIInvoices, "a/t.pdf", "a", "i.xml", one), "E/1 | E/2 | R1 | +a/t.pdf"},
		"an unsafe folder":    {inFolders(`C:\..\c/./t.pdf`, "a", "/../../t.csv", "b"), "R1 | R2 | +c/t.pdf | +t.csv"},

		"beside a forwarded mail": {testwrap.MailOfParts(1, xmlPart+one, csvPart+"a", forwarded+testwrap.Mail(2, "Hello", two)), "R1 document t.csv | R2"},
		"beside a subfolder":      {zipped("a/i.xml", one, "a/t.pdf", "a", "a/old/i.xml", two, "lists/t.csv", "b"), "R1 i.xml t.pdf | R2 | +lists/t.csv"},
		"a common word below":     {zipped("i.xml", one, "invoice.pdf", "a", "b/invoice.xml", two), "R1 i.xml invoice.pdf | R2"},
		"a number below":          {zipped("i.xml", one, "R2.pdf", "a", "b/i.xml", two), "R1 | R2 i.xml R2.pdf"},

		"an equal name":     {zipped("R-100.xml", one, "R-100-1.xml", two, "R-100-1.pdf", "a", "R-100.pdf", "b"), "R1 R-100.xml R-100.pdf | R2 R-100-1.xml R-100-1.pdf"},
		"before a number":   {zipped("R2.xml", one, "R1.xml", two, "R1.pdf", "a"), "R1 | R2 R1.xml R1.pdf"},
		"the longest match": {zipped("a.xml", invoiceNamed("R-100"), "b.xml", invoiceNamed("R-100-1"), "hours R-100-1.pdf", "a"), "R-100 | R-100-1 b.xml hours R-100-1.pdf"},
		"its own folder":    {zipped("a/R-100.xml", one, "b/R-100-1.xml", two, "a/R-100-1.pdf", "a"), "R1 R-100.xml R-100-1.pdf | R2"},
		"not a subfolder":   {zipped("i.xml", one, "b/i.xml", two, "i.pdf", "a"), "R1 i.xml i.pdf | R2"},
		"another folder":    {inFolders("a/R2.pdf", "a"), "R1 | R2 i.xml R2.pdf"},
		"a common word":     {zipped("a/i.xml", one, "a/invoice.pdf", "a", "b/invoice.xml", two), "R1 i.xml invoice.pdf | R2"},
		"a date":            {zipped("a/i.xml", one, "a/hours 2026-12.pdf", "a", "b/i.xml", invoiceNamed("12")), "R1 i.xml hours 2026-12.pdf | 12"},
	} {
		file := []byte(c.file)
		require.Equal(t, c.want, describeParts(Reader{}.Batch(file)), name)

		before := NewReader(msgkey.Version7, nil).Batch(file)
		kept := Reader{}.WithPairsOfVersion7(func(int) bool { return true }).Batch(file)
		require.Equal(t, before.Len(), kept.Len(), name)
		for i := range before.Len() {
			require.Equal(t, before.Part(i), kept.Part(i), name)
		}
	}
}

func TestTheFileOfARefusedDocumentGoesWithNoOther(t *testing.T) {
	t.Parallel()
	incomplete := strings.Replace(twoEDIInvoices, "UNZ+2", "UNZ+3", 1)
	one, two := testwrap.Invoice(1, "A"), testwrap.Invoice(2, "A")
	file := testwrap.NamedZIP(1, "a/run.edi", incomplete, "a/i.xml", one, "a/t.pdf", "a", "i.xml", two)
	batch := Reader{}.Cut([]byte(file), nil, false).Batch
	require.NotEmpty(t, batch.Refusal(0))
	require.Equal(t, "a/t.pdf", batch.Beside(batch.Len()-1))
}

func TestOnlyTheChosenPartsKeepTheirOldFiles(t *testing.T) {
	t.Parallel()
	file := testwrap.NamedZIP(1,
		"a/i.xml", testwrap.Invoice(1, "A"), "a/i.pdf", "a", "a/t.pdf", "b",
		"b/i.xml", testwrap.Invoice(2, "A"), "b/t.pdf", "c")
	batch := Reader{}.WithPairsOfVersion7(func(part int) bool { return part == 0 }).Batch([]byte(file))
	require.Equal(t, "R1 i.xml i.pdf | R2 i.xml t.pdf | +a/t.pdf", describeParts(batch))
}
