package msgkey_test

import (
	"bufio"
	"compress/gzip"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

// pair is one line of testdata/payload-hash-pairs.jsonl.
type pair struct {
	Name  string `json:"name"`
	A     string `json:"a_base64"`
	B     string `json:"b_base64"`
	ASum  string `json:"a_sha256"`
	BSum  string `json:"b_sha256"`
	Mode  string `json:"mode"`
	Equal bool   `json:"equal_in_mode"`
}

func readPairs(t testing.TB) []pair {
	t.Helper()
	f, err := os.Open("testdata/payload-hash-pairs.jsonl")
	require.NoError(t, err)
	defer func() { require.NoError(t, f.Close()) }()
	var all []pair
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var p pair
		require.NoError(t, json.Unmarshal(lines.Bytes(), &p))
		all = append(all, p)
	}
	require.NoError(t, lines.Err())
	return all
}

// TestPayloadHashPairs runs the nine pairs of the specification. All differ in
// the raw hash, and every mode can read both.
func TestPayloadHashPairs(t *testing.T) {
	t.Parallel()
	pairs := readPairs(t)
	require.Len(t, pairs, 9)
	for _, p := range pairs {
		a, b := decodeBase64(t, p.A), decodeBase64(t, p.B)
		requireSum(t, p.ASum, a)
		requireSum(t, p.BSum, b)
		require.NotEqual(t, p.ASum, p.BSum, p.Name)
		require.Equal(t, p.Equal, canonicalOf(t, p.Mode, string(a)) == canonicalOf(t, p.Mode, string(b)), p.Name)
	}
}

func decodeBase64(t testing.TB, text string) []byte {
	t.Helper()
	value, err := base64.StdEncoding.DecodeString(text)
	require.NoError(t, err)
	return value
}

func requireSum(t testing.TB, want string, value []byte) {
	t.Helper()
	sum := msgkey.PayloadSHA256(value)
	require.Equal(t, want, hex.EncodeToString(sum[:]))
}

// canonicalOf is the canonical hash of a payload that the mode can read.
func canonicalOf(t testing.TB, mode, value string) [32]byte {
	t.Helper()
	sum, ok := canonical(t, mode, value)
	require.True(t, ok, "%s cannot read %.200q", mode, value)
	return sum
}

func canonical(t testing.TB, mode, value string) (sum [32]byte, ok bool) {
	t.Helper()
	m, err := msgkey.NewMode(mode)
	require.NoError(t, err)
	return m.Canonical(&msgkey.Message{Value: []byte(value)})
}

// TestCanonicalXMLIsThatOfLibxml2 compares with 120 documents as libxml2 2.14.6
// writes them (Exclusive C14N without comments): hand-made ones, and random ones
// with namespaces taken back and declared again.
func TestCanonicalXMLIsThatOfLibxml2(t *testing.T) {
	t.Parallel()
	m, err := msgkey.NewMode(msgkey.HashC14N)
	require.NoError(t, err)
	file, err := os.ReadFile("testdata/exc-c14n.jsonl")
	require.NoError(t, err)
	n := 0
	for line := range strings.Lines(string(file)) {
		var v struct {
			XML       string `json:"xml_base64"`
			Canonical string `json:"canonical_base64"`
		}
		require.NoError(t, json.Unmarshal([]byte(line), &v))
		xml := decodeBase64(t, v.XML)
		form, ok := m.Form(&msgkey.Message{Value: xml})
		require.True(t, ok, "%s", xml)
		require.Equal(t, string(decodeBase64(t, v.Canonical)), string(form), "%s", xml)
		n++
	}
	require.Equal(t, 120, n)
}

// TestModes: names, what is stored, and what is refused by name.
func TestModes(t *testing.T) {
	t.Parallel()
	stored := map[string]string{"raw": "raw", "edi": "edi/1", "c14n": "c14n/1", "mime-parts": "mime-parts/1", "mime-payload": "mime-payload/1", "jcs": "jcs/1", "body": "body/1"}
	require.Len(t, msgkey.ModeNames(), len(stored))
	for _, name := range msgkey.ModeNames() {
		m, err := msgkey.NewMode(name)
		require.NoError(t, err)
		require.Equal(t, stored[name], m.String())
	}
	for name, says := range map[string]string{
		"mask":  `"mask"; available are raw edi c14n mime-parts mime-payload jcs`,
		"edi/1": "unknown payload-hash mode", "EDI": "unknown payload-hash mode",
	} {
		_, err := msgkey.NewMode(name)
		var unknown *msgkey.UnknownModeError
		require.ErrorAs(t, err, &unknown)
		require.Equal(t, name, unknown.Name)
		require.ErrorContains(t, err, says)
	}
	_, ok := msgkey.Mode{}.Canonical(&msgkey.Message{Value: []byte(orders)})
	require.False(t, ok, "raw has no form")
	require.Equal(t, "raw", msgkey.Mode{}.String())
}

// mimeOf is a message of two parts with that boundary and payload part.
func mimeOf(boundary, soap, header, payload string) string {
	return "--" + boundary + "\r\nContent-Type: application/soap+xml\r\n\r\n" + soap + "\r\n--" + boundary + "\r\n" + header + "\r\n" + payload + "\r\n--" + boundary + "--\r\n"
}

func gzipped(name, text string) string {
	var b strings.Builder
	z := gzip.NewWriter(&b)
	z.Name = name
	_, _ = z.Write([]byte(text))
	_ = z.Close()
	return b.String()
}

// TestModeIgnores: forms in which two payloads are one.
func TestModeIgnores(t *testing.T) {
	t.Parallel()
	oneLine := strings.ReplaceAll(released, "\n", "")
	v4 := "UNB+UNOC:4+A+B+261102:0930+1'UNH+1'ABC+X*Y*?*'UNZ+1+1'"
	sheet := strings.ReplaceAll(invoice, "\n", "")
	for _, c := range []struct{ name, mode, a, b string }{
		{"line ends", "edi", released, strings.ReplaceAll(released, "\n", "\r\n")},
		{"wrapped", "edi", released, wrap(oneLine, 80, "\r\n")},
		{"mark of end of file", "edi", released, "\xEF\xBB\xBF\r\n" + released + "\r\n\x1A"},
		{"default UNA", "edi", orders, "UNA:+.? '" + orders},
		{"decimal mark", "edi", strings.Replace(orders, "UNT", "QTY+21:1.50'\nUNT", 1), "UNA:+,? '" + strings.Replace(orders, "UNT", "QTY+21:1,50'\nUNT", 1)},
		{"repetitions", "edi", v4, "UNA:+.?_'" + strings.NewReplacer("X*Y*?*", "X_Y_*").Replace(v4)},
		{"no repetitions before version 4", "edi", strings.Replace(orders, "UNT", "FTX+X*Y_Z'\nUNT", 1), "UNA:+.?_'" + strings.Replace(orders, "UNT", "FTX+X*Y_Z'\nUNT", 1)},
		{"no release character", "edi", orders, "UNA:+.  '" + orders},
		{"level B", "edi", strings.ReplaceAll(orders, "\n", ""), strings.NewReplacer("+", "\x1D", ":", "\x1F", "'", "\x1C", "\n", "").Replace(orders)},
		{"x12 lines", "edi", invoice, sheet},
		{"x12 wrapped", "edi", invoice, wrap(sheet, 80, "\n")},
		{"x12 last terminator", "edi", invoice, strings.TrimRight(invoice, "~\n") + "\r\n\x1A"},
		{"x12 separators", "edi", invoice, strings.NewReplacer("*", "|", "~", "'", ":~", ">'", "^", "#").Replace(invoice)},
		{"xml", "c14n", "<a b='1' c=\"2\"/>", "\xEF\xBB\xBF<?xml version=\"1.0\"?>\r\n<a  c='2' b='1'></a><!-- x -->\n"},
		{"xml line ends", "c14n", "<a>\n<b/>\n</a>", "<a>\r\n<b></b>\r\n</a>"},
		{"xml charset", "c14n", "<a>\u00E9</a>", "<?xml version='1.0' encoding='ISO-8859-1'?><a>\xE9</a>"},
		{"xml external DOCTYPE", "c14n", "<a/>", "<!DOCTYPE a SYSTEM 'a.dtd'><a/>"},
		{"boundary", "mime-parts", mimeOf("B", "<s/>", "", "pay"), mimeOf("other=1", "<s/>", "", "pay")},
		{"part headers, encoding", "mime-parts", mimeOf("B", "<s/>", "", "pay"), mimeOf("B", "<s/>", "X: y\r\nContent-Transfer-Encoding: Base64\r\n", "cGF5")},
		{"quoted-printable", "mime-parts", mimeOf("B", "<s/>", "", "pay"), mimeOf("B", "<s/>", "Content-Transfer-Encoding: quoted-printable\r\n", "p=61y")},
		{"in-band headers", "mime-parts", mimeOf("B", "<s/>", "", "pay"), "MIME-Version: 1.0\r\nContent-Type: multipart/related; boundary=B\r\n\r\n" + mimeOf("B", "<s/>", "", "pay")},
		{"preamble, epilogue", "mime-parts", mimeOf("B", "<s/>", "", "pay"), "Content-Type: multipart/mixed; boundary=B\n\npre\n" + mimeOf("B", "<s/>", "", "pay") + "post"},
		{"SOAP part", "mime-payload", mimeOf("B", "<s/>", "", "pay"), mimeOf("C", "<s><t/></s>", "", "pay")},
		{"gzip header", "mime-payload", mimeOf("B", "<s/>", "", gzipped("a", "pay")), mimeOf("B", "<s/>", "", gzipped("b", "pay"))},
	} {
		require.NotEqual(t, c.a, c.b, c.name)
		require.Equal(t, canonicalOf(t, c.mode, c.a), canonicalOf(t, c.mode, c.b), c.name)
	}
}

// TestModeTellsApart: what is no repeat in any form.
func TestModeTellsApart(t *testing.T) {
	t.Parallel()
	quantity := strings.Replace(orders, "UNT", "QTY+21:1.50'\nUNT", 1)
	v4 := "UNB+UNOC:4+A+B+261102:0930+1'UNH+1'ABC+X*Y'UNZ+1+1'"
	lines := strings.Replace(invoice, "~\n", "\n", 1)
	for _, c := range []struct{ name, mode, a, b string }{
		{"a value", "edi", orders, strings.Replace(orders, "ORDERS", "ORDRSP", 1)},
		{"the preparation time", "edi", orders, strings.Replace(orders, "0930", "0931", 1)},
		{"a comma that is no decimal mark", "edi", quantity, strings.Replace(quantity, "1.50", "1,50", 1)},
		{"a point under another decimal mark", "edi", quantity, "UNA:+,? '" + quantity},
		{"a released separator", "edi", quantity, strings.Replace(quantity, "21:1", "21?:1", 1)},
		{"an asterisk in version 4", "edi", v4, strings.Replace(v4, "X*Y", "X?*Y", 1)},
		{"an empty element", "edi", orders, strings.Replace(orders, "UNT+2", "UNT++2", 1)},
		{"EDIFACT's components", "edi", quantity, strings.Replace(quantity, "21:1", "21+1", 1)},
		{"X12's usage", "edi", invoice, strings.Replace(invoice, "*0*P*", "*0*T*", 1)},
		{"X12's line feeds as terminators", "edi", invoice, lines},
		{"X12's padding in a segment", "edi", invoice, strings.Replace(invoice, "ST*810", "ST*810 ", 1)},
		{"text", "c14n", "<a>1</a>", "<a>2</a>"},
		{"blanks", "c14n", "<a><b/></a>", "<a> <b/></a>"},
		{"a prefix", "c14n", "<p:a xmlns:p='urn:u'/>", "<q:a xmlns:q='urn:u'/>"},
		{"a namespace", "c14n", "<p:a xmlns:p='urn:u'/>", "<p:a xmlns:p='urn:v'/>"},
		{"an instruction", "c14n", "<a/>", "<?go?><a/>"},
		{"a carriage return by reference", "c14n", "<a>&#13;</a>", "<a>\r</a>"},
		{"a part's octet", "mime-parts", mimeOf("B", "<s/>", "", "pay"), mimeOf("B", "<s/>", "", "paz")},
		{"the SOAP part", "mime-parts", mimeOf("B", "<s/>", "", "pay"), mimeOf("B", "<t/>", "", "pay")},
		{"a payload's octet", "mime-payload", mimeOf("B", "<s/>", "", "pay"), mimeOf("B", "<s/>", "", "paz")},
		{"what is packed", "mime-payload", mimeOf("B", "<s/>", "", gzipped("", "pay")), mimeOf("B", "<s/>", "", gzipped("", "paz"))},
		{"packed and not", "mime-payload", mimeOf("B", "<s/>", "", gzipped("", "pay")), mimeOf("B", "<s/>", "", "pay")},
		{"an XML payload", "mime-payload", mimeOf("B", "<s/>", "Content-Type: text/xml\r\n", "<x/>"), mimeOf("B", "<s/>", "Content-Type: text/xml\r\n", "<y/>")},
		{"another part", "mime-payload", mimeOf("B", "<s/>", "", "pay"), mimeOf("B", "<s/>", "", "pay\r\n--B\r\n\r\n")},
	} {
		require.NotEqual(t, canonicalOf(t, c.mode, c.a), canonicalOf(t, c.mode, c.b), c.name)
	}
}

// TestModeCannotRead: then there is no canonical hash.
func TestModeCannotRead(t *testing.T) {
	t.Parallel()
	binary := strings.Replace(invoice, "SE*2", "BIN*3*\n~*~\nSE*2", 1)
	_, ok := canonical(t, "edi", binary)
	require.True(t, ok)
	for _, c := range []struct{ name, mode, value string }{
		{"nothing", "edi", ""},
		{"xml", "edi", "<a/>"},
		{"UTF-16", "edi", "\xFE\xFF\x00U\x00N\x00B"},
		{"a bad UNA", "edi", "UNA++.? '" + orders},
		{"no UNB", "edi", "UNA:+.? 'UNH+1'"},
		{"no last terminator", "edi", strings.TrimRight(orders, "'\n")},
		{"two interchanges", "edi", orders + orders},
		{"binary data", "edi", strings.Replace(orders, "UNT", "UNO+1'UNT", 1)},
		{"X12 in two interchanges", "edi", invoice + invoice},
		{"X12 cut in ISA", "edi", invoice[:100]},
		{"X12 cut in another segment than IEA", "edi", invoice[:strings.Index(invoice, "SE*2")+len("SE*2")]},
		{"binary data that was wrapped", "edi", wrap(strings.ReplaceAll(binary, "~\n", "~"), 80, "\n")},
		{"edifact", "c14n", orders},
		{"not well-formed", "c14n", "<a><b></a>"},
		{"entities", "c14n", "<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>"},
		{"too deep", "c14n", strings.Repeat("<a>", 201) + strings.Repeat("</a>", 201)},
		{"UTF-16 XML", "c14n", "\xFE\xFF\x00<\x00a\x00/\x00>"},
		{"no MIME", "mime-parts", "<a/>"},
		{"no closing delimiter", "mime-parts", strings.TrimSuffix(mimeOf("B", "<s/>", "", "pay"), "--\r\n")},
		{"unknown transfer encoding", "mime-parts", mimeOf("B", "<s/>", "Content-Transfer-Encoding: x\r\n", "pay")},
		{"broken base64", "mime-parts", mimeOf("B", "<s/>", "Content-Transfer-Encoding: base64\r\n", "p%")},
		{"SOAP alone", "mime-payload", "--B\r\n\r\n<s/>\r\n--B--"},
	} {
		_, ok := canonical(t, c.mode, c.value)
		require.False(t, ok, c.name)
	}
	bomb := &msgkey.Message{Value: []byte(mimeOf("B", "<s/>", "", gzipped("", strings.Repeat("\x00", 1<<20))))}
	require.True(t, msgkey.PayloadFormUpTo(bomb, 1<<20))
	require.False(t, msgkey.PayloadFormUpTo(bomb, 1<<20-1), "unpacks to more than allowed")
}

// TestTruncationNeverHasTheCanonicalHash cuts payloads at every octet. Only what
// every form ignores, blanks at the end and X12's last terminator, may be gone.
func TestTruncationNeverHasTheCanonicalHash(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ mode, value, end string }{
		{"edi", released, "'"},
		{"edi", invoice, "000004711"},
		{"c14n", "<a b='1'>t<c/></a>", "</a>"},
		{"mime-parts", mimeOf("B", "<s/>", "", "pay"), "--B--"},
		{"mime-payload", mimeOf("B", "<s/>", "", gzipped("", "pay")), "--B--"},
	} {
		want := canonicalOf(t, c.mode, c.value)
		complete := strings.LastIndex(c.value, c.end) + len(c.end)
		for cut := range len(c.value) {
			sum, ok := canonical(t, c.mode, c.value[:cut])
			require.Equal(t, cut >= complete, ok && sum == want, "%s cut at %d", c.mode, cut)
		}
	}
}
