package container

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/split"
)

// describeParts gives the number of each part's document and the files of its ZIP, or its own name after a plus.
func describeParts(batch *split.Batch) string {
	var parts []string
	for i := range batch.Len() {
		if name := batch.Beside(i); name != "" {
			parts = append(parts, "+"+name)
			continue
		}

		words := []string{Reader{}.numberOf(Reader{}.Main(batch.Part(i), nil))}
		contents := Reader{}.Inspect(batch.Part(i), nil)
		for _, file := range contents.markMembers().children {
			words = append(words, file.path)
		}
		parts = append(parts, strings.Join(words, " "))
	}
	return strings.Join(parts, " | ")
}

const twoEDIInvoices = "UNB+UNOC:3+A+B+261201:0815+7'UNH+1+INVOIC'BGM+380+E/1'UNT+3+1'UNH+2+INVOIC'BGM+380+E/2'UNT+3+2'UNZ+2+7'"

func TestEveryFileOfAPackageFindsAPart(t *testing.T) {
	t.Parallel()
	const (
		text    = "Content-Type: text/plain\r\n\r\n"
		xml     = "Content-Type: application/xml\r\n\r\n"
		scan    = "Content-Type: image/png; name=scan.png\r\nContent-ID: <a>\r\n\r\n\x89PNG"
		archive = "7z\xBC\xAF\x27\x1C"
	)
	one, two := testwrap.Invoice(1, "A"), testwrap.Invoice(2, "A")
	zipped := func(files ...string) string { return testwrap.NamedZIP(1, files...) }
	with := func(files ...string) string { return zipped(append(files, "T-1.xml", one, "T-2.xml", two)...) }

	// Key version 7 cuts these alike.
	for name, c := range map[string]struct{ file, want string }{
		"whole words":    {with("t-1.PDF", "a", "T-1.xml_metaDato.xml", "<a/>", "T-10.pdf", "b"), "R1 T-1.xml t-1.PDF T-1.xml_metaDato.xml | R2 | +T-10.pdf"},
		"a number":       {with("../Rechnung R2.pdf", "a"), "R1 | R2 T-2.xml Rechnung R2.pdf"},
		"a tie":          {with("R1 and R2.pdf", "a"), "R1 | R2 | +R1 and R2.pdf"},
		"folders":        {zipped(`a\i.xml`, one, `b\i.xml`, two, `b\i.pdf`, "a", "i.csv", "b"), "R1 | R2 i.xml i.pdf | +i.csv"},
		"one name twice": {with("a/R1.pdf", "a", "b/R1.pdf", "b"), "R1 T-1.xml R1.pdf 2/R1.pdf | R2"},
		"no records":     {with("Thumbs.db", "a", ".DS_Store", "a", "__MACOSX/._T-1.xml", "a", "T-1.txt", ""), "R1 | R2"},
		"unreadable":     {with("T-1.7z", archive), "R1 | R2 | +T-1.7z"},
		"signed":         {zipped("a.xml.p7m", signed(one), "a_MT.xml", "<a/>", "b.xml", two), "R1 a.xml.p7m a_MT.xml | R2"},
		"a batch":        {zipped("run.edi", twoEDIInvoices, "E_2.pdf", "a", "run.pdf", "b"), "E/1 | E/2 run.edi E_2.pdf | +run.pdf"},
		"second forms":   {with("x.pdf", testwrap.FacturX(1, two), "y.pdf", testwrap.FacturX(1, one)), "R1 T-1.xml y.pdf | R2 T-2.xml x.pdf"},
		"inner archives": {with("R1.zip", zipped("a", "a"), "pdfs.zip", zipped("R2.pdf", "a", "b", "b"), "c.zip", zipped("c", "c")), "R1 T-1.xml R1.zip | R2 T-2.xml R2.pdf | +pdfs.zip/b | +c.zip"},
		"inline parts":   {testwrap.MailOfParts(1, text+"Hello,\r\nyours, A", scan, xml+one, xml+two, text+"a 1"), "R1 | R2 | +scan.png | +attachment"},
		"a table first":  {testwrap.MailOfParts(1, text+"a,b\r\n1,2", xml+one, xml+two), "R1 | R2 | +attachment"},
		"mailed EDI":     {testwrap.Mail(1, "Attached.", twoEDIInvoices, "a"), "E/1 | E/2 | +attachment"},
		"AS4":            {testwrap.AS4(1, "a;b", one, two), "R1 | R2 | +attachment"},
		"one document":   {zipped("T-1.xml", one, "index.csv", "a"), ""},
		"no document":    {zipped("a", "a", "b", "b"), ""},
	} {
		cut := Reader{}.Cut([]byte(c.file), nil, false)
		require.Empty(t, cut.Code, name)
		require.Equal(t, c.want, describeParts(cut.Batch), name)

		before := NewReader(msgkey.Version7, nil).Batch([]byte(c.file))
		require.Equal(t, strings.ReplaceAll(c.want, "+pdfs.zip/", "+"), describeParts(before), name)
	}
}

func TestAnAS4PayloadLosesItsCompression(t *testing.T) {
	t.Parallel()
	batch := Reader{}.Batch([]byte(testwrap.AS4(1, "a;b", twoEDIInvoices)))
	require.Equal(t, "a;b", string(batch.Part(2)))
}

func TestAKnownInterchangeLeavesItsFilesAsParts(t *testing.T) {
	t.Parallel()
	file := testwrap.NamedZIP(1, "run.edi", twoEDIInvoices, "E-2.pdf", "a", "b.xml", testwrap.Invoice(1, "A"), "b.pdf", "b")
	batch := Reader{}.Batch([]byte(file))
	batch.KeepWhole([]int{0})
	require.Equal(t, twoEDIInvoices, string(batch.Part(0)))
	require.Equal(t, " | R1 b.xml b.pdf | +E-2.pdf", describeParts(batch))
}

func TestSplittingDoesNotRenewThePackagesLimits(t *testing.T) {
	t.Parallel()
	deep := "a"
	for range maxDepth {
		deep = testwrap.ZIP(2, deep)
	}
	file := testwrap.ZIP(1, testwrap.Invoice(1, "A"), testwrap.Invoice(2, "A"), deep, deep)
	require.Equal(t, msgkey.ContainerTooDeep, Reader{}.Cut([]byte(file), nil, false).Code)
}

func TestTwoFormsAreOneInvoiceOnlyIfTheyAgree(t *testing.T) {
	t.Parallel()
	isOne := func(xml, embedded string) bool {
		c := Reader{}.Inspect([]byte(testwrap.ZIP(2, testwrap.FacturX(1, embedded), xml)), nil)
		return !c.Several && string(c.Document.Value) == xml
	}

	for seller, xml := range map[string]string{
		testwrap.ItalianSeller: testwrap.ItalianInvoice(1, "PL61 1090"),
		testwrap.PolishSeller:  testwrap.PolishInvoice(1, "611090"),
		"DE111111125":          testwrap.Invoice(1, "PL611090"),
	} {
		embedded := testwrap.InvoiceOf(seller, 1, "PL611090")
		require.True(t, isOne(xml, embedded), seller)
		require.True(t, isOne(xml, testwrap.InvoiceOf(seller, 1, "")), seller)
		for from, to := range map[string]string{seller: seller + "1", ">380<": ">381<", ">R1<": ">R2<", "2026": "2027", "1090": "1091"} {
			require.False(t, isOne(xml, strings.Replace(embedded, from, to, 1)), "%s with %s", seller, to)
		}
	}
}

// BenchmarkPairing reports what ten times the members cost. Each invoice has a file of its own and one
// for nobody. Every second one has a folder, in which all have the same names.
func BenchmarkPairing(b *testing.B) {
	packageOf := func(invoices int) []byte {
		var files []string
		for n := range invoices {
			if n%2 == 0 {
				folder := fmt.Sprintf("out/%d/", n)
				files = append(files, folder+"invoice.xml", testwrap.Invoice(n, "A"), folder+"invoice.txt", "a", folder+"hours.csv", "b")
				continue
			}
			files = append(files, fmt.Sprintf("T-%d.xml", n), testwrap.Invoice(n, "A"))
			files = append(files, fmt.Sprintf("copy of R%d.txt", n), "a", fmt.Sprintf("T-x%d.csv", n), "b")
		}
		return []byte(testwrap.NamedZIP(2, files...))
	}
	cost := func(file []byte, times int) time.Duration {
		start := cpuTime(b)
		for range times {
			batch := Reader{}.Batch(file)
			for i := range batch.Len() {
				batch.Part(i)
			}
		}
		return (cpuTime(b) - start) / time.Duration(times)
	}

	small, large := packageOf(300), packageOf(3000)
	var ofSmall, ofLarge time.Duration
	for b.Loop() {
		ofSmall += cost(small, 10)
		ofLarge += cost(large, 1)
	}
	b.ReportMetric(float64(ofLarge)/float64(ofSmall), "large/small")
}

func cpuTime(b *testing.B) time.Duration {
	b.Helper()
	var usage syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
