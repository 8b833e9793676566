package container

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/split"
)

const table = "item;stock\n4711;12\n"

func inspect(value string) Contents { return Frozen().Inspect([]byte(value), nil) }

func cutUp(value string) (parts []string, code msgkey.Code) {
	cut := Frozen().Cut([]byte(value), nil, false)
	for i := range cut.Len() {
		parts = append(parts, string(cut.Part(i)))
	}
	return parts, cut.Code
}

func orders(numbers ...int) string {
	text := []byte("UNA:+.? '\nUNB+UNOC:3+A+B+261201:0815+7'")
	for _, n := range numbers {
		text = fmt.Appendf(text, "UNH+%d+ORDERS'BGM+220+R%[1]d'UNT+3+%[1]d'", n)
	}
	return fmt.Sprintf("%sUNZ+%d+7'", text, len(numbers))
}

func TestAnyThreeWrappersShowTheSameFile(t *testing.T) {
	t.Parallel()
	wrappers := []func(int, string) string{
		testwrap.Gzip, testwrap.SBDH,
		func(_ int, file string) string { return signed(file) },
		func(n int, file string) string { return testwrap.ZIP(n, file) },
		func(n int, file string) string { return testwrap.AS4(n, file) },
		func(n int, file string) string { return testwrap.Mail(n, "Attached.", file) },
	}
	for i, outer := range wrappers {
		for j, middle := range wrappers {
			for k, inner := range wrappers {
				for file, want := range map[string]string{table: table, invoice: invoice, facturX(invoice): invoice} {
					c := inspect(outer(1, middle(2, inner(3, file))))
					require.Empty(t, c.Code, "%d %d %d", i, j, k)
					require.Equal(t, [][]byte{[]byte(want)}, c.Files, "%d %d %d", i, j, k)
				}
			}
		}
	}
}

func TestWhatIsNoWrapperIsItsOwnFile(t *testing.T) {
	t.Parallel()
	for _, file := range []string{
		table, "-- a comment\nselect 1;\n", "---\n\nTitle\n-----\n", "Total: 12\n\nThanks\n", "From here on\n", "Änderung;Menge\n",
		"<Envelope><Body>text</Body></Envelope>", "\x89PNG\r\n\x1a\n\x00", pdfOf("<</Type/Catalog>>"),
		testwrap.NamedZIP(1, "[Content_Types].xml", "<Types/>", "customXml/item1.xml", invoice),
		testwrap.NamedZIP(1, "mimetype", "application/vnd.oasis.opendocument.text", "content.xml", "<a/>"),
	} {
		for _, c := range []Contents{inspect(file), inspect(testwrap.ZIP(1, file))} {
			require.Empty(t, c.Code, file)
			require.Nil(t, c.Document, file)
			require.Equal(t, [][]byte{[]byte(file)}, c.Files)
		}
	}
}

func TestWhatMayHideADocumentHasACode(t *testing.T) {
	t.Parallel()
	const encryptedXML = `<EncryptedData xmlns="http://www.w3.org/2001/04/xmlenc#"/>`
	archive := testwrap.ZIP(2, invoice)
	mail := testwrap.Mail(1, "Attached.", invoice)
	withDirectoryByte := func(at int, b byte) string {
		changed := []byte(archive)
		changed[strings.Index(archive, zipEntry)+at] = b
		return string(changed)
	}

	for code, files := range map[msgkey.Code][]string{
		msgkey.EmptyPayload:     {testwrap.ZIP(1), testwrap.NamedZIP(1, "out/", ""), testwrap.AS4(1)},
		msgkey.ZipBroken:        {archive[:len(archive)-9], archive + archive, strings.Replace(archive, ">17<", ">18<", 1)},
		msgkey.ZipEncrypted:     {withDirectoryByte(8, 9)},
		msgkey.MIMEBroken:       {mail[:len(mail)-9], mail + mail, strings.Replace(mail, "base64", "x-uuencode", 1)},
		msgkey.XMLNotWellFormed: {testwrap.SBDH(1, "<a>"), testwrap.SBDH(1, "<a/>") + invoice},
		msgkey.PDFBroken:        {facturX(invoice)[:200]},
		msgkey.PDFNoInvoice:     {pdfOf(catalog, "<</F(ubl.xml)/EF<</F 3 0 R>>>>", attachment(invoice))},
		msgkey.PayloadArchive:   {withDirectoryByte(10, 12), "7z\xBC\xAF\x27\x1C\x00\x04", "BZh91AY&SY\x00", deflated(invoice)},
		msgkey.PayloadEncrypted: {
			"-----BEGIN PGP MESSAGE-----\n\nhQEM", "\x85\x01\x0c\x03\x11\x22\x33\x44", "\xc3\x0d\x04\x09\x03\x08\x11\x22", encryptedXML,
			strings.Replace(testwrap.AS4(1, "\x11\xff\xfe"), "<s:Header>", "<s:Header>"+encryptedXML, 1),
		},
	} {
		for i, file := range files {
			require.Equal(t, code, inspect(file).Code, i)
			require.Equal(t, code, inspect(testwrap.ZIP(1, file)).Code, i)
			require.Nil(t, inspect(file).Document, i)
		}
	}
}

func TestXMLKeepsWhatItInheritsFromItsEnvelope(t *testing.T) {
	t.Parallel()
	const declaration = `<?xml version="1.0" encoding="ISO-8859-1"?>`
	envelope := strings.Replace(testwrap.SBDH(1, "<a:Stock>\xFC</a:Stock>"), " xmlns:h", ` xmlns:a="urn:a" xmlns:b="urn:b" xmlns:h`, 1)
	require.Equal(t, declaration+"<a:Stock xmlns:a=\"urn:a\">\xFC</a:Stock>", string(inspect(declaration + envelope).Files[0]))
	require.Equal(t, "a&b", string(inspect(testwrap.SBDH(1, "<TextContent>a&amp;b</TextContent>")).Files[0]))
}

func TestSeveralDocumentsAreSplitUnlessAFileWouldBeLost(t *testing.T) {
	t.Parallel()
	pdf := facturX(testwrap.Invoice(1, "A"))
	p7m := signed(testwrap.Invoice(2, "A"))
	peppol := testwrap.SBDH(1, invoice)
	members := []string{pdf, p7m, gzipped(peppol), orders(1, 2), testwrap.ZIP(1, testwrap.XMLIDocs(1, 2))}
	want := []string{pdf, p7m, peppol, orders(1), orders(2), testwrap.XMLIDocs(1), testwrap.XMLIDocs(2)}

	mail := func(n int, files ...string) string { return testwrap.Mail(n, "Attached.", files...) }
	for name, wrap := range map[string]func(int, ...string) string{"ZIP": testwrap.ZIP, "AS4": testwrap.AS4, "mail": mail} {
		parts, code := cutUp(wrap(2, members...))
		require.Empty(t, code, name)
		require.Equal(t, want, parts, name)

		parts, code = cutUp(wrap(2, orders(1, 2)))
		require.Empty(t, code, name)
		require.Equal(t, []string{orders(1), orders(2)}, parts, name)

		for _, files := range [][]string{{pdf, p7m, table}, {orders(1, 2), table}} {
			_, code = cutUp(wrap(2, files...))
			require.EqualValues(t, split.CodeAttachments, code, name)
			require.Equal(t, code, inspect(wrap(2, files...)).Code, name)
		}

		for _, files := range [][]string{{orders(1)}, {invoice, table}, {facturX(invoice), invoice}, {table, table}} {
			parts, code = cutUp(wrap(2, files...))
			require.Empty(t, code, name)
			require.Empty(t, parts, name)
		}
	}

	parts, code := cutUp(testwrap.NamedZIP(1, "out/", "", "../a", pdf, "__MACOSX/._a", "\x00\x05\x16\x07", "out/.DS_Store", "Bud1", "/b", p7m))
	require.Empty(t, code)
	require.Equal(t, []string{pdf, p7m}, parts)

	_, code = cutUp(strings.ReplaceAll(testwrap.AS4(1, pdf, p7m, table), "application/gzip", "text/plain"))
	require.EqualValues(t, split.CodeAttachments, code, "an AS4 payload is no mail's text")
}

type pastLimit struct {
	name, value string
	code        msgkey.Code
}

func packagesPastALimit() []pastLimit {
	nested := table
	for range maxDepth {
		nested = testwrap.ZIP(2, nested)
	}
	mebibyte := strings.Repeat("a", 1<<20)
	repeat := func(file string, n int) []string { return slices.Repeat([]string{file}, n) }
	endless := pdfOf("<</Names<</EmbeddedFiles 2 0 R>>/X/EmbeddedFile>>", "<</Kids[2 0 R 2 0 R]/Y["+strings.Repeat("1 ", 1900)+"]>>")

	return []pastLimit{
		{"large member", testwrap.ZIP(1, strings.Repeat(mebibyte, 33)), msgkey.ContainerTooLarge},
		{"large together", testwrap.ZIP(1, repeat(testwrap.ZIP(1, mebibyte), 1000)...), msgkey.ContainerTooLarge},
		{"many members", testwrap.ZIP(2, repeat("a", maxFiles+1)...), msgkey.ContainerTooManyFiles},
		{"many together", testwrap.ZIP(2, repeat(testwrap.ZIP(2, repeat("a", 100)...), 100)...), msgkey.ContainerTooManyFiles},
		{"many parts", testwrap.Mail(1, "", repeat("a", maxFiles)...), msgkey.ContainerTooManyFiles},
		{"deep", nested, msgkey.ContainerTooDeep},
		{"costly PDFs", testwrap.ZIP(1, repeat(endless, 1000)...), msgkey.ContainerTooComplex},
	}
}

func TestAPackagePastALimitIsRefused(t *testing.T) {
	t.Parallel()
	for _, c := range packagesPastALimit() {
		require.Equal(t, c.code, inspect(c.value).Code, c.name)
	}
}

func BenchmarkPackagePastALimit(b *testing.B) {
	for _, c := range packagesPastALimit() {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			start := cpuNanos(b)
			for b.Loop() {
				inspect(c.value)
			}
			b.ReportMetric(float64(cpuNanos(b)-start)/1e6/float64(b.N), "CPU-ms/op")
		})
	}
}

func cpuNanos(b *testing.B) int64 {
	b.Helper()
	var usage syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return usage.Utime.Nano() + usage.Stime.Nano()
}

// BenchmarkCutTenTimesAsMany compares the CPU time for 200 and for 2,000 documents.
func BenchmarkCutTenTimesAsMany(b *testing.B) {
	var numbers []int
	var invoices []string
	for i := range 2000 {
		numbers = append(numbers, 1000+i)
		invoices = append(invoices, testwrap.Invoice(i, "A"))
	}

	for name, write := range map[string]func(n int) string{
		"ZIP":        func(n int) string { return testwrap.ZIP(1, invoices[:n]...) },
		"XML IDocs":  func(n int) string { return testwrap.XMLIDocs(numbers[:n]...) },
		"flat IDocs": func(n int) string { return testwrap.FlatIDocs("\n", numbers[:n]...) },
	} {
		b.Run(name, func(b *testing.B) {
			files := map[int][]byte{200: []byte(write(200)), 2000: []byte(write(2000))}
			spent := map[int]int64{}
			for b.Loop() {
				for _, n := range append(slices.Repeat([]int{200}, 10), 2000) {
					start := cpuNanos(b)
					cut := Reader{}.Cut(files[n], nil, false)
					for i := range n {
						cut.Part(i)
					}
					spent[n] += cpuNanos(b) - start
				}
			}
			b.ReportMetric(10*float64(spent[2000])/float64(spent[200]), "times")
		})
	}
}

// FuzzInspect also puts its input into a ZIP, whose checksums would stop most mutations.
func FuzzInspect(f *testing.F) {
	for _, seed := range []string{
		testwrap.ZIP(2, invoice, orders(1, 2)), testwrap.AS4(1, invoice), testwrap.Mail(1, "Attached.", orders(1), table),
		testwrap.SBDH(1, invoice), testwrap.SBDH(1, table), testwrap.XMLIDocs(1, 2), testwrap.FlatIDocs("\n", 1, 2),
		strings.Repeat(`<Envelope xmlns="/soap/`+ebXMLHeader+`"><Body/></Envelope>`+invoice, 2),
	} {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, file string) {
		for _, value := range []string{file, testwrap.ZIP(2, file, invoice)} {
			data := []byte(value)
			c := Reader{}.Inspect(data, nil)
			require.Equal(t, value, string(data))
			require.NotEmpty(t, c.Files)
			require.False(t, c.Several && c.Document != nil)
			require.Contains(t, append(msgkey.Codes(), "", split.CodeAttachments), c.Code)

			parts, code := cutUp(value)
			require.NotContains(t, parts, "")
			if c.Several && IsZIP(data) {
				require.True(t, len(parts) > 1 || code != "", "the stage leaves several documents together")
			}
		}
	})
}
