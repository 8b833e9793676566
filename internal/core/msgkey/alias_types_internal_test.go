package msgkey

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheManualListsEachDocumentType(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/engineer/which-documents-are-recognised.md")
	require.NoError(t, err)
	_, table, _ := strings.Cut(string(page), "\n## Document types\n")
	table, _, _ = strings.Cut(table, "\n## ")
	listed, want := map[string]documentClass{}, map[string]documentClass{}
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` (.*)").FindAllStringSubmatch(table, -1) {
		for _, kind := range regexp.MustCompile("`(\\w+)`").FindAllStringSubmatch(row[2], -1) {
			listed[kind[1]] = documentClass(row[1])
		}
	}
	for kind, row := range documentTypes {
		want[kind] = row.class
	}
	require.Equal(t, want, listed)
}

func enveloped(body string) []byte {
	switch {
	case strings.HasPrefix(body, "ST"):
		return []byte("ISA*00*          *00*          *ZZ*A              *ZZ*B              *261102*0800*U*00401*000000001*0*P*>~" + body + "~SE*9*1~IEA*1*000000001~")
	case strings.HasPrefix(body, "UNH"):
		return []byte("UNB+UNOC:3+A:ZZ+B:ZZ+261102:0800+1'" + body + "'UNT+9+1'UNZ+1+1'")
	}
	return []byte(body)
}

// typedAliases are the aliases after their parties. A "!" marks a declared change. Ledgers
// store these keys, so none may change.
var typedAliases = map[string]string{
	"ST*810*1~BIG*20261102*7*****CO*05~N1*RI**92*8~N1*VN**92*5~N1*SU**92*4": "810/7/2026/00@4",
	"ST*810*1~BIG*20261102*7*****CN~IT1*1~N1*SU**92*4":                      "810:CR/7/2026/00",
	"ST*810*1~BIG*20261102*7~N1*SU**92*A~SE*3*1~ST*855*2~BAK*00*AD*1":       "810/7/2026/00",
	"ST*810*1~BIG*20261102*7~SE*3*1~ST*810*2~BIG*20261102":                  "",

	"ST*820*1~BPR*C*5~REF*CK*7":                 "820/7//00",
	"ST*894*1~G82*C*7*1*1*4*1*20261102":         "894:CR/7/2026/00@4",
	"ST*812*1~BCD*261102*7":                     "812/7/2026/00",
	"ST*210*1~B3**7**PP**20261102*5****ABCD":    "210/7/2026/00@ABCD",
	"ST*410*1~B3B*7*PP*20261102*5**ABCD":        "410/7/2026/00@ABCD",
	"ST*835*1~BPR*I*5~TRN*1*7*15~N1*PR**XV*4":   "835/7//00@15",
	"ST*820*1~BPR*C*5~TRN*1*0000":               "",
	"ST*850*1~BEG*00*RL*7*2*20261102~N1*BY*X":   "850/7:2//any",
	"ST*860*1~BCH*00*CP*7*2*3*20261102":         "850/7:2//any!",
	"ST*875*1~G50*N*20261102*7":                 "875/7//any",
	"ST*876*1~G92*CA*20261102*7":                "875/7//any!",
	"ST*940*1~W05*F*7~N1*DE**9*4":               "940/7//any@4!",
	"ST*300*1~B1*ABCD*7*20261102*U":             "300/7//any!",
	"ST*204*1~B2**ABCD**7":                      "",
	"ST*837*1~BHT*0019*18*7*20261102*0800~LX*1": "837/7:d3f99f1b6d68dfe808608940ce639e52//00",

	"UNH+1+INVOIC'BGM+384+7+5'DTM+137:20261102:102'NAD+SU+A": "INVOIC:380/7/2026/9",
	"UNH+1+INVOIC'BGM+381+7'NAD+SU+0000'NAD+SE+4?:1":         "INVOIC:381/7//9@4%3A1",
	"UNH+1+ORDCHG'BGM+230+1+9'RFF+ON:7'NAD+BY+4::9":          "ORDERS/7//any@4!",
	"UNH+1+ORDCHG'BGM+230+7+31":                              "ORDERS/7//any",
	"UNH+1+ORDERS'BGM+220+7+16":                              "ORDERS:proposal/7//any",
	"UNH+1+RECADV'BGM+632+7+1'DTM+137:20261103:102":          "RECADV:632/7:1bfd7ba8110a083a682fd258123cbc44//9!",
	"UNH+1+DESADV'BGM+351+8+5'RFF+ON:1'RFF+AAK:7'NAD+SU+4":   "DESADV:351/7//any@4!",
	"UNH+1+DESADV'BGM+351+8+9'RFF+AAK:7":                     "DESADV:351/8//any",
	"UNH+1+INSDES'BGM+240+8+1'RFF+IDR:7":                     "INSDES:240/7//any!",
	"UNH+1+IFTMIN'BGM+610+8+5'RFF+TIN:7":                     "IFTMIN:610/7//any!",
	"UNH+1+IFTMBF'BGM+335+7:2+9":                             "IFTMBF:335/7//any!",
	"UNH+1+RECADV'BGM+632+7+9'DTM+137:20261102:102":          "RECADV:632/7:1bfd7ba8110a083a682fd258123cbc44//9",
	"UNH+1+INVOIC'BGM+389+7'NAD+SU+4'NAD+BY+5":               "INVOIC:389/7:5//9@4",
	"UNH+1+ORDRSP'BGM+231+7+4":                               "",

	`<cXML><Header><From><Credential><Identity>A</Identity></Credential></From><To><Credential><Identity>B</Identity></Credential></To></Header>` +
		`<Request deploymentMode="test"><InvoiceDetailRequest><InvoiceDetailRequestHeader invoiceID="7" purpose="creditMemo" invoiceDate="2026-11-02"/>` +
		`</InvoiceDetailRequest></Request></cXML>`: "InvoiceDetailRequest:creditMemo/7/2026/9/T",
}

func TestAliasesByType(t *testing.T) {
	t.Parallel()
	chain, err := Options{Version: Version4}.NewChain(Document)
	require.NoError(t, err)
	for body, want := range typedAliases {
		found, code := chain.AsAlias().Extract(&Message{Value: enveloped(body)})
		got := ""
		if code == "" {
			require.True(t, Extractable(found.Key), found.Key)
			got = strings.SplitN(found.Key, "/", 3)[2]
		}
		if found.Declared() {
			got += "!"
		}
		require.Equal(t, want, got, body)
	}
}

func FuzzAliasesByType(f *testing.F) {
	for body := range typedAliases {
		f.Add(body, false)
	}
	chain, err := Options{Version: Version4, Lenient: true}.NewChain(Document)
	require.NoError(f, err)
	f.Fuzz(func(t *testing.T, body string, moved bool) {
		c := chain.AsAlias()
		if moved {
			c = c.WithClasses([]string{"850=once", "810=once", "INVOIC=once", "ORDRSP=versions", "InvoiceDetailRequest=once"})
		}
		found, _ := c.Extract(&Message{Value: enveloped(body)})
		require.LessOrEqual(t, max(len(found.Key), len(found.FormerAlias())), MaxKey)
		require.LessOrEqual(t, len(found.Unstamped()), len(enveloped(body)))
	})
}
