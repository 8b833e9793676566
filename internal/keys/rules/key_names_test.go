package rules

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/dev/testwrap"
)

const (
	namedEDIFACT = "UNB+UNOC:3+A+B+261102:0800+1'UNH+1+INVOIC:D:96A:UN'BGM+380+R 7+9'DTM+137:20261102:102'" +
		"NAD+II+3'RFF+VA:NL999000111B01'NAD+SU+1+++++++GR'RFF+VA:099900011'NAD+BY+2'RFF+VA:DE811111118'UNT+10+1'UNZ+1+1'"
	namedX12 = "ISA*00*          *00*          *ZZ*ALPHA          *ZZ*HUB            *261102*0800*U*00401*000000001*0*P*>~" +
		"GS*IN*ALPHA*HUB*20261102*0800*1*X*004010~ST*810*0001~BIG*20261102*7*****CR~N1*BY**92*2~REF*VX*DE811111118~" +
		"N1*SE**92*1~N4*Cork***IE~REF*VX*9990001T~SE*8*0001~GE*1*1~IEA*1*000000001~"
)

func TestAnInvoiceHasTheKeyOfItsUBLAsAnAlias(t *testing.T) {
	t.Parallel()
	edit := func(text string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(text) }
	idoc := edit(testwrap.IDocInvoice("1", "A"), "</E1EDK01>",
		"<EIGENUINR>DE111111125</EIGENUINR></E1EDK01><E1EDK03><IDDAT>012</IDDAT><DATUM>20261102</DATUM></E1EDK03>")
	withoutCountry := edit(testwrap.InvoiceOf("111111125", 7, "A"), "</SellerTradeParty>",
		"<PostalTradeAddress><CountryID>DE</CountryID></PostalTradeAddress></SellerTradeParty>")

	set := splittingSet(t, FormatsAll)
	for name, c := range map[string]struct{ text, want string }{
		"EDIFACT":                     {namedEDIFACT, "inv:inv/vat:EL099900011/R%207/2026"},
		"EDIFACT in a ZIP":            {testwrap.ZIP(1, namedEDIFACT), "inv:inv/vat:EL099900011/R%207/2026"},
		"a credit note":               {edit(namedEDIFACT, "+380+", "+381+"), "inv:cn/vat:EL099900011/R%207/2026"},
		"only the issuer has an ID":   {edit(namedEDIFACT, "VA:099900011", "FC:1"), "inv:inv/vat:NL999000111B01/R%207/2026"},
		"only the buyer has an ID":    {edit(namedEDIFACT, "VA:099900011", "FC:1", "VA:NL", "FC:NL"), ""},
		"an ID without any country":   {edit(namedEDIFACT, "+++++++GR", ""), "inv:inv/vat:099900011/R%207/2026"},
		"without a date":              {edit(namedEDIFACT, "DTM+137", "DTM+35"), ""},
		"self-billing":                {edit(namedEDIFACT, "+380+", "+389+"), ""},
		"an order":                    {edit(namedEDIFACT, "INVOIC", "ORDERS"), ""},
		"X12":                         {namedX12, "inv:cn/vat:IE9990001T/7/2026"},
		"a test in X12":               {edit(namedX12, "*P*>", "*T*>"), ""},
		"FatturaPA":                   {testwrap.ItalianInvoice(7, "A"), "inv:inv/vat:IT09990001230/R7/2026"},
		"a number with a slash":       {edit(testwrap.ItalianInvoice(7, "A"), "R7", "R/7%"), "inv:inv/vat:IT09990001230/R%2F7%25/2026"},
		"FatturaPA by the buyer":      {edit(testwrap.ItalianInvoice(7, "A"), "TD01", "TD17"), ""},
		"KSeF":                        {testwrap.PolishInvoice(7, "A"), "inv:inv/vat:PL9990001230/R7/2026"},
		"Facturae":                    {typeSample(t, "facturae"), "inv:inv/vat:ESB99900011/A7/2026"},
		"Finvoice":                    {typeSample(t, "finvoice"), "inv:inv/vat:FI99900011/7/2026"},
		"ebInterface":                 {typeSample(t, "ebinterface"), "inv:inv/vat:ATU99900011/7/2026"},
		"ebInterface without an ID":   {edit(typeSample(t, "ebinterface"), "ATU99900011", "4711"), ""},
		"an IDoc":                     {idoc, "inv:inv/vat:DE111111125/9001/2026"},
		"CII, which has it as a key":  {testwrap.Invoice(7, "A"), ""},
		"CII whose ID has no country": {withoutCountry, "inv:inv/vat:DE111111125/R7/2026"},
	} {
		keyed := overSFTP(set, c.text, "")
		before := overSFTP(set.At(msgkey.Version9), c.text, "")
		require.Empty(t, keyed.Code, name)
		require.Equal(t, c.want, strings.Join(keyed.Aliases, " "), name)

		require.Empty(t, before.Aliases, name)
		require.Equal(t, before.Key, keyed.Key, name)
		require.Equal(t, before.CanonicalSHA256, keyed.CanonicalSHA256, name)
	}
}

func TestAPackageHasTheKeysOfItsPDFsAfterItsOtherAliases(t *testing.T) {
	t.Parallel()
	set := splittingSet(t, FormatsAll)
	key := func(file string) string { return overSFTP(set, file, "").Key.Key }
	const first, second, third = "%PDF-1%%EOF", "%PDF-2%%EOF", "%PDF-3%%EOF"
	name := overSFTP(set, namedEDIFACT, "").Aliases[0]

	for _, c := range []struct {
		text, id string
		want     []string
	}{
		{testwrap.Mail(1, "", first, second, third), "", []string{key(first), key(second)}},
		{testwrap.ZIP(1, "a;b", first, first), "", []string{key(first)}},
		{testwrap.ZIP(1, testwrap.Invoice(7, "A"), first), "", []string{key(first)}},
		{testwrap.ZIP(1, namedEDIFACT, first, second), "", []string{name, key(first)}},
		{testwrap.ZIP(1, namedEDIFACT, first), "a", []string{"hdr:a/flow:sftp", name}},
		{testwrap.ZIP(1, first), "", nil},
		{testwrap.ZIP(1, "a;b", "c;d"), "", nil},
	} {
		keyed := overSFTP(set, c.text, c.id)
		before := overSFTP(set.At(msgkey.Version9), c.text, c.id)
		require.Equal(t, c.want, keyed.Aliases)
		require.Equal(t, before.Key, keyed.Key)
		require.Equal(t, before.CanonicalSHA256, keyed.CanonicalSHA256)
	}
}

func TestATextHasTheKeyWithItsOtherLastLineEnd(t *testing.T) {
	t.Parallel()
	set := splittingSet(t, FormatsAll)
	for text, other := range map[string]string{
		"a;b\nc;d":               "a;b\nc;d\n",
		"a;b\r\nc;d\r\n":         "a;b\nc;d",
		"\uFEFFa;b":              "a;b\r\n",
		testwrap.ZIP(1, "a;b\n"): "a;b",
		"a;\x00b":                "",
		`{"a": 1}`:               "",
	} {
		var want []string
		if other != "" {
			want = []string{overSFTP(set.At(msgkey.Version9), other, "").Key.Key}
		}
		require.Equal(t, want, overSFTP(set, text, "").Aliases, text)
	}
}
