package msgkey_test

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

// In the samples, «…» encloses business content and ‹…› what a resend may change.
const (
	bodyEDIFACT = "UNB+UNOC:3+A:14+B:14+‹261102›:‹0930›+‹77001›'UNG+INVOIC+A+B+‹261102›:‹0930›+‹5›+UN+D:96A'UNH+‹1›+«INVOIC:D:96A:UN'" +
		"BGM+380+RE-42»+9«'DTM+137:20261102:102'FTX+AAI+++5?+1 UNT+2'MOA+77:1190.50'»UNT+6+‹1›'UNE+1+‹5›'UNZ+1+‹77001›'"
	bodyX12 = "ISA*00*          *00*          *ZZ*A              *ZZ*B              *‹261102›*‹0930›*^*00501*‹000004711›*0*P*:~" +
		"GS*IN*A*B*‹20261102›*‹0930›*‹81›*X*005010~ST*«810»*‹0001›*005010~«BIG*20261102*42~IT1**5*EA*9.95*A:B^C~TDS*4975~»SE*5*‹0001›~GE*1*‹81›~IEA*1*‹000004711›~"
	bodyTradacoms = "STX=ANA:1+501:A+502:B+‹261102›:‹093000›+‹17›++INVFIL'MHD=1+«INVOIC:9'IRF=42+261102'TLR=1+119050'»MTR=4'" +
		"MHD=2+RSGRSG:2'RSG=‹17›+502'MTR=3'END=2'"
	bodyHL7     = "MSH|^~\\&|«LAB»|N|HUB||‹202611020930›||«ORU^R01»|‹17›|«P»|2.5\r«PID|1||42\rOBX|1|NM|GLU||5.2|mmol/L»\r"
	bodyInvoice = `<Invoice xmlns="urn:i" xmlns:c="urn:c"><c:ID>«42»</c:ID> <c:Amount currency="«EUR»">«1190.50»</c:Amount></Invoice>`
	bodySBDH    = `<StandardBusinessDocument xmlns="http://www.unece.org/cefact/namespaces/StandardBusinessDocumentHeader">` + "\n" +
		`<StandardBusinessDocumentHeader><InstanceIdentifier>‹17›</InstanceIdentifier></StandardBusinessDocumentHeader> ` + bodyInvoice + "\n</StandardBusinessDocument>"
	bodyCXML = `<cXML payloadID="‹17›@a" timestamp="‹2026›"><Header><From>«A1»</From><Sender>‹1›</Sender></Header>` +
		`<Request deploymentMode="«test»"><Money>«5.10»</Money></Request></cXML>`
	bodyIDocXML = `<ORDERS05><IDOC><EDI_DC40><DOCNUM>‹17›</DOCNUM><MESTYP>«ORDERS»</MESTYP><CRETIM>‹093000›</CRETIM></EDI_DC40>` +
		`<E1EDP01><MENGE>«5»</MENGE><DOCNUM>«7»</DOCNUM></E1EDP01></IDOC></ORDERS05>`
	bodyJSON = `{"«id»":"«T-1»","lines":[{"amount":«1.123456789123456789123»},«17»]}`
)

func inSOAP(body string) string {
	return `<s:Envelope xmlns:s="http://www.w3.org/2003/05/soap-envelope"><s:Header>` +
		`<Messaging xmlns="http://docs.oasis-open.org/ebxml-msg/ebms/v3.0/ns/core/200704/">‹0930›</Messaging></s:Header><s:Body>` + body + `</s:Body></s:Envelope>`
}

func bodySamples() map[string]string {
	pad := func(text string, width int) string { return text + strings.Repeat(" ", width-len(plainOf(text))) }
	return map[string]string{
		"EDIFACT": bodyEDIFACT, "X12": bodyX12, "TRADACOMS": bodyTradacoms, "HL7": bodyHL7, "SBDH": bodySBDH, "cXML": bodyCXML,
		"IDoc XML": bodyIDocXML, "JSON": bodyJSON, "SOAP": inSOAP(bodySBDH), "JSON in a frame": "\x00\x00\x00\x00‹1›" + bodyJSON,
		"AS4":          mimeOf("B", inSOAP(""), "Content-ID: <‹1›>\r\n", bodyEDIFACT),
		"MIME of text": "Content-Type: text/csv\r\nMessage-ID: ‹17›\r\n\r\n«a;5.10»",
		"dashed text":  "---\n«total=5»\n---\n«total=6»\n-----\n«total=7»",
		"VDA":          pad("51102«ALPHA»    HUB      ‹00016›‹00017›‹261102›", 128) + pad("«51301261102000000500»", 128) + pad("51902", 128),
		"IDoc":         pad(pad("EDI_DC40  100‹0000000000000017›740 ‹30›2", 99)+"«ORDERS»", 378) + "‹20261102093000›\n" + pad("«E2EDP01»", 30) + "100‹0000000000000017›«00000100000002000500»\n",
	}
}

func plainOf(sample string) string {
	return strings.NewReplacer("«", "", "»", "", "‹", "", "›", "").Replace(sample)
}

// restamped adds n to the last digit of everything that a resend may change.
func restamped(sample string, n byte) string {
	parts := strings.Split(sample, "›")
	for i, part := range parts[:len(parts)-1] {
		parts[i] = part[:len(part)-1] + string(part[len(part)-1]+n)
	}
	return plainOf(strings.Join(parts, ""))
}

// contentOffsets lists the bytes of business content in plainOf(sample).
func contentOffsets(sample string) (offsets []int) {
	for i, r := range sample {
		if r == '«' {
			start, length := len(plainOf(sample[:i])), strings.Index(sample[i:], "»")-len("«")
			for n := range length {
				offsets = append(offsets, start+n)
			}
		}
	}
	return offsets
}

func TestBodyIgnoresControlNumbersAndTimes(t *testing.T) {
	t.Parallel()
	for name, sample := range bodySamples() {
		for _, n := range []byte{1, 2} {
			require.Equal(t, canonicalOf(t, "body", plainOf(sample)), canonicalOf(t, "body", restamped(sample, n)), name)
		}
	}
}

// TestBodySeesEveryChangeOfContent replaces, inserts and deletes at each byte of content.
func TestBodySeesEveryChangeOfContent(t *testing.T) {
	t.Parallel()
	const characters = "123456789ABCUNZabc.,-+:*^|'~\x10\x1D\x1F"
	random := rand.New(rand.NewPCG(1, 2))
	for name, sample := range bodySamples() {
		value := plainOf(sample)
		want, offsets := canonicalOf(t, "body", value), contentOffsets(sample)
		require.NotEmpty(t, offsets, name)
		for _, at := range offsets {
			changes := []string{value[:at] + value[at+1:], value[:at] + "7" + value[at:]}
			for range 8 {
				if c := characters[random.IntN(len(characters))]; c != value[at] {
					changes = append(changes, value[:at]+string(c)+value[at+1:])
				}
			}
			for _, changed := range changes {
				sum, ok := canonical(t, "body", changed)
				require.False(t, ok && sum == want, "%s: %q", name, changed)
			}
		}
	}
}

func TestBodyIgnoresSpellingAndWrappers(t *testing.T) {
	t.Parallel()
	edi, x12, xml, hl7 := plainOf(bodyEDIFACT), plainOf(bodyX12), plainOf(bodyInvoice), plainOf(bodyHL7)
	vda := plainOf(bodySamples()["VDA"])
	for name, c := range map[string][2]string{
		"no group":             {edi, edited(edi, "UNG+INVOIC+A+B+261102:0930+5+UN+D:96A'", "", "UNE+1+5'", "")},
		"duplicate":            {edi, edited(edi, "42+9", "42+7")},
		"copy":                 {edi, edited(edi, "42+9", "42+31")},
		"retransmission":       {edited(edi, "42+9", "42+9+AB"), edited(edi, "42+9", "42+35+AB")},
		"no function":          {edi, edited(edi, "42+9", "42")},
		"empty function":       {edi, edited(edi, "42+9", "42+")},
		"a later BGM":          {edited(edi, "BGM", "A'BGM"), edited(edi, "BGM", "A'BGM", "42+9", "42+7")},
		"ASCII in any set":     {edi, edited(edi, "UNOC", "UNOA")},
		"syntax version":       {edited(edi, "RE-", "\xA3"), edited(edi, "RE-", "\xA3", "UNOC:3", "UNOC:2")},
		"X12 debit, duplicate": {x12, edited(x12, "*42~", "*42*****DI*07~")},
		"X12 duplicate order":  {edited(x12, "BIG", "BEG*00"), edited(x12, "BIG", "BEG*07")},
		"another route":        {edi, edited(edi, "A:14+B:14", "A:14:X+B:ZZ")},
		"wrapped":              {edi, wrap(edi, 13, "\r\n") + "\x1A"},
		"mailbox line":         {edi, "HDR 1\r\n" + edi},
		"UTF-16":               {edi, inUTF16(edi)},
		"service characters":   {edi, "UNA>|,! ~" + strings.NewReplacer("?+", "+", "+", "|", ":", ">", "'", "~\n", ".", ",").Replace(edi)},
		"X12 separators":       {x12, strings.NewReplacer("*", "|", "~", "\r\n", ":", ">", "^", "#").Replace(x12)},
		"X12 wrapped":          {x12, wrap(x12, 80, "\n")},
		"HL7 batch in MLLP":    {hl7, "\vBHS|^~\\&|||||20261102\r" + strings.ReplaceAll(hl7, "\r", "\r\n") + "BTS|1\r\x1c\r"},
		"VDA lines":            {vda, strings.TrimSpace(vda[:128]) + "\r\n" + vda[128:256] + "\n" + vda[256:]},
		"SBDH or none":         {xml, plainOf(bodySBDH)},
		"SOAP or none":         {xml, plainOf(inSOAP(bodySBDH))},
		"outer namespaces":     {xml, edited(plainOf(bodySBDH), ` xmlns:c="urn:c"`, "", "<StandardBusinessDocument ", `<StandardBusinessDocument xmlns:c="urn:c" `)},
		"style sheet":          {xml, `<?xml version="1.0" encoding="ISO-8859-2"?><?xml-stylesheet href="a"?>` + xml},
		"AS4 with gzip":        {xml, mimeOf("B", plainOf(inSOAP("")), "Content-Transfer-Encoding: base64\r\n", base64.StdEncoding.EncodeToString([]byte(gzipped("a", xml))))},
		"signed":               {edi, "--B\r\n\r\n" + edi + "\r\n--B\r\nContent-Type: application/pkcs7-signature\r\n\r\nMIIB\r\n--B--"},
		"JSON":                 {`{"a":1.50,"b":"A"}`, ` { "b": "\u0041", "a": 15e-1 }`},
	} {
		require.NotEqual(t, c[0], c[1], name)
		require.Equal(t, canonicalOf(t, "body", c[0]), canonicalOf(t, "body", c[1]), name)
	}
}

func TestBodyTellsApart(t *testing.T) {
	t.Parallel()
	edi, x12, soap := plainOf(bodyEDIFACT), plainOf(bodyX12), plainOf(inSOAP(bodyInvoice))
	for name, c := range map[string][2]string{
		"a test":                 {edi, edited(edi, "77001'UNG", "77001++++++1'UNG")},
		"a cancellation":         {edi, edited(edi, "42+9", "42+1")},
		"a response type":        {edited(edi, "42+9", "42+9+7"), edited(edi, "42+9", "42+7")},
		"an X12 cancellation":    {x12, edited(x12, "*42~", "*42******01~")},
		"an X12 credit":          {x12, edited(x12, "*42~", "*42*****CR~")},
		"a group's sender":       {edi, edited(edi, "INVOIC+A+B", "INVOIC+D+B")},
		"a group's recipient":    {edited(edi, "INVOIC+A+B", "INVOIC+A+C"), edited(edi, "INVOIC+A+B", "INVOIC+A+D")},
		"GS02":                   {x12, edited(x12, "IN*A*B", "IN*D*B")},
		"GS03":                   {x12, edited(x12, "IN*A*B", "IN*A*D")},
		"a character set":        {edited(edi, "RE-", "\xA3"), edited(edi, "RE-", "\xA3", "UNOC", "UNOD")},
		"an X12 test":            {x12, edited(x12, "*P*", "*T*")},
		"a thousands separator":  {"UNA:+,? '" + edi, "UNA:+,? '" + edited(edi, "1190.50", "1190,50")},
		"another decimal mark":   {edi, "UNA:+,? '" + edi},
		"a segment in a trailer": {edited(edi, "UNT+6+1'", "UNT+6+1\nMOA+1'"), edited(edi, "UNT+6+1'", "UNT+6+1\nMOA+2'")},
		"a missing UNT":          {edi, edited(edi, "UNT+6+1'", "")},
		"binary data":            {edited(x12, "TDS", "BIN*7*~GE*1*1~TDS"), edited(x12, "TDS", "BIN*7*~GE*1*2~TDS")},
		"a header of its own":    {edited(soap, "</s:Header>", "<a>1</a></s:Header>"), edited(soap, "</s:Header>", "<a>2</a></s:Header>")},
		"text in an envelope":    {plainOf(inSOAP("1")), plainOf(inSOAP("2"))},
		"an attached envelope":   {"<a>" + soap + "</a>", "<a>" + edited(soap, "0930", "0931") + "</a>"},
	} {
		require.NotEqual(t, canonicalOf(t, "body", c[0]), canonicalOf(t, "body", c[1]), name)
	}
}

func TestBodyCannotRead(t *testing.T) {
	t.Parallel()
	edi, nested := plainOf(bodyEDIFACT), "<a/>"
	for i := range 3 {
		nested = fmt.Sprintf("--B%d\r\n\r\n%s\r\n--B%d--", i, nested, i)
	}
	require.Equal(t, canonicalOf(t, "body", "<a/>"), canonicalOf(t, "body", nested))
	for name, value := range map[string]string{
		"nothing": "", "CSV": "a;b\n1;2\n", "text like a header": "Amount: 5\n\nPlease pay.",
		"only EDIFACT's envelope": "UNB+UNOC:3+A+B+261102:0930+1'UNZ+0+1'", "only SOAP": plainOf(inSOAP("")),
		"only SBDH": edited(plainOf(bodySBDH), plainOf(bodyInvoice), ""), "two interchanges": edi + edi, "cut": strings.Split(edi, ".50")[0],
		"binary data":      edited(edi, "MOA", "UNO+1'MOA"),
		"a long namespace": `<a xmlns:p="` + strings.Repeat("n", 60_000) + `">` + strings.Repeat("<p:b/>", 5000) + "</a>",
	} {
		_, ok := canonical(t, "body", value)
		require.False(t, ok, name)
	}
}

func TestBodyOfUnpackedContent(t *testing.T) {
	t.Parallel()
	mode, sums := ignoring(t, "body"), map[[32]byte]bool{}
	for _, content := range []string{"a;1", "a;2", "a;1"} {
		sum, ok := mode.Canonical(&msgkey.Message{Value: []byte(content), Container: []byte(gzipped("", content))})
		require.True(t, ok)
		sums[sum] = true
	}
	require.Len(t, sums, 2)
}

func ignoring(t testing.TB, name string, paths ...string) msgkey.Mode {
	t.Helper()
	mode, err := msgkey.NewMode(name)
	require.NoError(t, err)
	mode, err = mode.Ignoring(paths)
	require.NoError(t, err)
	return mode
}

// TestIgnoredPaths: a document has the hash of the same document without what is ignored.
func TestIgnoredPaths(t *testing.T) {
	t.Parallel()
	paths := []string{"/sentAt", "/lines/*/at", "/tags/1", "/a~1b", "/O/Head/@at", "/O/Sent", "/*/p:Trace", "/O/Lines/*/At", "/O/Any/*"}
	for _, c := range []struct{ mode, with, without string }{
		{"jcs", `{"sent\u0041t":{"x":[{"y":1}]},"z":{"sentAt":1},"a/b":2}`, `{"z":{"sentAt":1}}`},
		{"jcs", `{"tags":[1,{"k":2},{"l":3}],"lines":[{"n":1,"at":2},{"at":3}]}`, `{"lines":[{"n":1},{}],"tags":[1,{"l":3}]}`},
		{"c14n", "<O>\n <Sent><b>1</b><![CDATA[x]]><?p?></Sent>\n <Head at='1' n='2'><Sent/></Head>\n</O>", "<O>\n <Head n='2'><Sent/></Head>\n</O>"},
		{"c14n", "<O xmlns:p='u'><p:Trace/><p:Lines><L><At>1</At>5</L></p:Lines><Any n='1'><b/></Any></O>", "<O xmlns:p='u'><p:Lines><L>5</L></p:Lines><Any n='1'/></O>"},
		{"c14n", "<sentAt>1</sentAt>", "<sentAt>1</sentAt>"},
		{"body", plainOf(inSOAP("<O><Sent>1</Sent></O>")), "<O/>"},
	} {
		for _, name := range []string{c.mode, "body"} {
			sum, ok := ignoring(t, name, paths...).Canonical(&msgkey.Message{Value: []byte(c.with)})
			require.True(t, ok, c.with)
			require.Equal(t, canonicalOf(t, name, c.without), sum, c.with)
		}
	}
}

func TestEachListOfPathsIsAMode(t *testing.T) {
	t.Parallel()
	stored := ignoring(t, "body", "/a", "/b").String()
	require.Regexp(t, `^body/1-[0-9a-f]{16}$`, stored)
	require.Equal(t, stored, ignoring(t, "body", "/b", "/a", "/b").String())
	require.NotEqual(t, stored, ignoring(t, "body", "/a/b").String())
	require.Equal(t, "body/1", ignoring(t, "body").String())
	require.Regexp(t, `^jcs/2-`, ignoring(t, "jcs", "/a").For(msgkey.Version3).String())
	for _, path := range []string{"", "a", "/", "/*", "/*/*", "//a", "/a~"} {
		_, err := ignoring(t, "body").Ignoring([]string{path})
		require.ErrorContains(t, err, "HashIgnore", path)
	}
	_, err := ignoring(t, "edi").Ignoring([]string{"/a"})
	require.ErrorContains(t, err, "HashIgnore")
}

// TestBodyHashesNeverChange pins body/1: ledgers store these hashes.
func TestBodyHashesNeverChange(t *testing.T) {
	t.Parallel()
	sums := map[string]string{}
	for name, sample := range bodySamples() {
		sum := canonicalOf(t, "body", plainOf(sample))
		sums[name] = fmt.Sprintf("%x", sum[:4])
	}
	require.Equal(t, map[string]string{
		"AS4": "44df9d14", "EDIFACT": "44df9d14", "HL7": "95930b03", "IDoc": "50123ce8", "IDoc XML": "1fdc5617",
		"JSON": "5f9f528b", "JSON in a frame": "5f9f528b", "MIME of text": "28597406", "SBDH": "bf955194", "SOAP": "bf955194",
		"TRADACOMS": "2ab0d64c", "VDA": "07055f5e", "X12": "638916df", "cXML": "714afc65", "dashed text": "f869981b",
	}, sums)
}

// AllocsPerRun cannot run beside other tests.
func TestBodyOfEDIDoesNotAllocate(t *testing.T) {
	mode := ignoring(t, "body")
	for _, sample := range []string{bodyEDIFACT, bodyX12, bodyTradacoms, bodyHL7} {
		m := &msgkey.Message{Value: []byte(plainOf(sample))}
		require.Zero(t, testing.AllocsPerRun(10, func() { mode.Canonical(m) }), sample)
	}
}

// FuzzBody checks that no input is changed, and that body reads the XML that c14n reads.
func FuzzBody(f *testing.F) {
	for _, sample := range bodySamples() {
		f.Add([]byte(plainOf(sample)))
	}
	for _, sample := range []string{usualX12, twoMessages, hl7Batch, peppolMessage, x12Sets("17", claimPayment)} {
		f.Add([]byte(sample))
	}
	alias := chain3(f, msgkey.Options{Lenient: true}, msgkey.Document).AsAlias()
	f.Add([]byte("UNA>|,! ~UNB|UNOC>4|A|B|1|1~UNH|1|A~X|1,5*2!~~UNZ|1|1"))
	f.Add([]byte(edited(plainOf(bodyX12), "TDS", "BIN*2*~*~BDS*A*1*~~TDS")))
	body, paths, c14n := ignoring(f, "body"), ignoring(f, "body", "/*/ID", "/lines/*", "/*/*/@currency"), ignoring(f, "c14n")
	f.Fuzz(func(t *testing.T, value []byte) {
		before, m := string(value), &msgkey.Message{Value: value}
		alias.Extract(m)
		m.Enclosed = m.Unwrap()
		paths.Canonical(m)
		sum, ok := body.Canonical(m)
		require.Equal(t, before, string(value))
		if want, isXML := c14n.Canonical(m); isXML && strings.HasPrefix(before, "<I") && !strings.Contains(before, "<?") && !strings.Contains(before, "EDI_DC40") {
			require.True(t, ok)
			require.Equal(t, want, sum)
		}
	})
}

func BenchmarkBody(b *testing.B) {
	mode := ignoring(b, "body")
	for _, c := range []struct{ name, sample, before, filler string }{
		{"edifact", bodyEDIFACT, "MOA", "LIN+1++4012345012345:EN'QTY+21:5'PRI+AAA:19.95'"},
		{"x12", bodyX12, "TDS", "IT1*1*5*EA*9.95**BP*4711~"},
		{"hl7", bodyHL7, "OBX", "OBX|1|NM|GLU^Glucose||5.2|mmol/L\r"},
		{"json", bodyJSON, `{"amount`, `{"sku":"4012345012345","quantity":5,"price":19.95},`},
		{"json-numbers", bodyJSON, `{"amount`, `1,`},
		{"json-members", bodyJSON, `{"amount`, `{"":0},`},
		{"xml", bodySBDH, "<c:Amount", "<c:Line><c:Name>Spare part for a pump</c:Name><c:Quantity>10</c:Quantity></c:Line>\n"},
	} {
		for _, size := range []int{500, 4 << 20} {
			value := plainOf(c.sample)
			m := &msgkey.Message{Value: []byte(strings.Replace(value, c.before, strings.Repeat(c.filler, (size-len(value))/len(c.filler)+1)+c.before, 1))}
			b.Run(fmt.Sprint(c.name, "/", size), func(b *testing.B) {
				b.ReportAllocs()
				b.SetBytes(int64(len(m.Value)))
				for b.Loop() {
					_, ok := mode.Canonical(m)
					if !ok {
						b.Fatal("no hash")
					}
				}
			})
		}
	}
}
