package keysearch

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
)

func TestPattern(t *testing.T) {
	t.Parallel()
	const invoice = "ubl:inv/vat:DE1/RE%2F2026%2F7/2026-11-02"
	for _, c := range []struct{ text, match, other string }{
		{" re-2026-0042\u00a0", "cii:inv/vat:DE1/RE-2026-0042/2026-11-02", "hdr:RE-2026-00421"},
		{"77001", "edifact:a:14/b:14/77001", "edifact:a:14/b:14/177001"},
		{"4711", "x12:ZZ:A/01:B/000004711/T", "x12:ZZ:A/01:B/100004711"},
		{"000", "hdr:000", "hdr:1"},
		{"order-*", "hdr:order-1", "hdr:reorder-1"},
		{"*0042", "hdr:RE-0042", "hdr:RE-00421"},
		{"RE/2026/7", invoice, "hdr:RE%2F2026%2F77"},
		{"RE%2F2026*", invoice, "hdr:RE-2026"},
		{"ubl:inv/vat:DE1/RE/2026*", invoice, "hdr:" + invoice},
		{"ubl:inv/vat:DE1/RE%2*", invoice, "ubl:inv/vat:DE1/RE"},
		{"ubl:inv/vat:DE1/RE/2026/7/2026-11-02", invoice, invoice + "/T"},
		{"hdr:1/2/3/4/5/6/7/8*", "hdr:1%2F2%2F3%2F4%2F5%2F6%2F7%2F89", "hdr:1/2/3/4/5/6/7/9"},
		{"<1.a+b@x>", "as2:ACME/1.a+b@x", "as2:ACME/1xaab@x"},
		{"hl7:LAB*", "hl7:LAB/HUB/ORU/1", "hdr:hl7%3ALAB"},
		{"idoc:4711", "hdr:idoc%3A4711", "hdr:4711"},
		{"RE-2026-0042", "document:A/B/set:2/RE-2026-0041:RE-2026-0042/0f", "document:A/B/INVOIC/RE-2026-0041/2026/9"},
		{"Mü (5%)", "json:M%C3%BC%20%285%25%29", "json:M"},
	} {
		p, err := Parse(c.text)
		require.NoError(t, err, c.text)
		require.True(t, p.Match(c.match), c.text)
		require.False(t, p.Match(c.other), c.text)
		require.Contains(t, strings.ToLower(c.match), strings.ToLower(p.Contains))
		covering := 0
		for _, prefix := range p.Prefixes {
			if strings.HasPrefix(c.match, prefix) {
				covering++
			}
		}
		require.Equal(t, min(1, len(p.Prefixes)), covering, c.text)
	}
	for _, text := range []string{"", " ", "**", strings.Repeat("a*", 9), strings.Repeat("a", 4097)} {
		_, err := Parse(text)
		require.Error(t, err, text)
	}
}

func TestLongKeys(t *testing.T) {
	t.Parallel()
	full := "hl7:LAB" + strings.Repeat("%5E2.16.840", 20) + "/HUB/ORU:R01/M17"
	match := func(text string, v msgkey.Version) bool {
		p, err := Parse(text)
		require.NoError(t, err, text)
		return p.Match(v.Shorten(full))
	}
	for _, text := range []string{"M17", "hl7:LAB*M17*", full, strings.ReplaceAll(full, "%5E", "^")} {
		require.True(t, match(text, msgkey.Version3), text)
	}
	require.True(t, match(full, msgkey.Version2))
	require.False(t, match("M1", msgkey.Version3))
}

func TestKeysInAFile(t *testing.T) {
	t.Parallel()
	keys := KeysIn(container.Reader{}, []byte("UNB+UNOC:3+A+B+261102:0930+7'UNH+1+INVOIC'BGM+380+R1'UNT+3+1'UNZ+1+7'"))
	require.Equal(t, []string{"document:A/B/INVOIC:380/R1//9", "edifact:A/B/7", "edifact:A/B/7/261102"}, keys)
	keys = KeysIn(container.Reader{}, []byte(`<Faktura xmlns="http://crd.gov.pl/"><Podmiot1><DaneIdentyfikacyjne><NIP>1</NIP></DaneIdentyfikacyjne></Podmiot1>`+
		`<Fa><P_1>2026-11-02</P_1><P_2>7</P_2><RodzajFaktury>VAT</RodzajFaktury></Fa></Faktura>`))
	require.Equal(t, []string{"ksef:VAT/1/7/", "ksef:VAT/1/7/2026", "ksef:VAT/1/7/2026-11-02"}, keys)
}
