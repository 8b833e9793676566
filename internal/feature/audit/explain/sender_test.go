package explain

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

// A file that is cut anywhere names its own sender or none, never a part of it.
func TestSenderOfADeadLetter(t *testing.T) {
	t.Parallel()
	none := func(string, int) ([]byte, bool) { return nil, false }
	const ubl = `<Invoice xmlns="urn:oasis:names:specification:ubl:schema:xsd:Invoice-2" xmlns:a="urn:oasis:names:specification:ubl:schema:xsd:CommonAggregateComponents-2" ` +
		`xmlns:b="urn:oasis:names:specification:ubl:schema:xsd:CommonBasicComponents-2"><b:ID>R1</b:ID><b:IssueDate>2026-11-02</b:IssueDate><a:AccountingSupplierParty><a:Party>` +
		`<a:PartyTaxScheme><b:CompanyID>de 811.569.869</b:CompanyID><a:TaxScheme><b:ID>VAT</b:ID></a:TaxScheme></a:PartyTaxScheme></a:Party></a:AccountingSupplierParty></Invoice>`
	for payload, want := range map[string]string{
		"UNA:+.? 'UNB+UNOC:3+4098?+7:14+HUB:14+260101:0930+77'UNH+1+ORDERS:D:96A:UN'UNT+2+1'UNZ+1+77'":                                            "4098+7:14",
		"ISA*00*          *00*          *ZZ*ACME           *ZZ*HUB            *261129*1402*U*00401*000000077*0*P*>~GS*PO~GE*0*1~IEA*1*000000077~": "ZZ:ACME",
		"MSH|^~\\&|LAB|NORTH|HUB||202611290930||ORU^R01|M17|P|2.5\rPID|1\r":                                                                       "LAB:NORTH",
		ubl: "vat:DE811569869",
	} {
		require.Equal(t, want, Sender([]byte(payload), none), "the key's own field")
		require.Equal(t, want, Sender([]byte(payload[:len(payload)-20]), none), payload)
		for n := range len(payload) {
			require.Contains(t, []string{want, ""}, Sender([]byte(payload[:n]), none), payload[:n])
		}
	}
	require.Equal(t, "vat:DE811569869", Sender([]byte(strings.Replace(ubl, "R1", "", 1)), none))
	from := func(name string, _ int) ([]byte, bool) { return []byte("a/b\x00"), name == msgkey.HeaderAS2From }
	require.Equal(t, "a%2Fb%00", Sender([]byte("%PDF-"), from))
	require.Empty(t, Sender([]byte("UNB+UNOC:3+"+strings.Repeat("9", 500)+"+HUB+"), none))
}

// The filter calls Sender with whatever it could not read, and PostgreSQL must accept the result.
func FuzzSender(f *testing.F) {
	for _, seed := range []string{"UNB+A+B::1+C", "MSH|^~\\&|^A|||B", "</a><a><Sender>", "\x1f\x8b"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		require.Regexp(t, `^[!-.0-~]{0,200}$`, Sender(value, func(string, int) ([]byte, bool) { return nil, false }))
	})
}
