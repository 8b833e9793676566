package keysearch

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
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
