package account

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAccountsInAMail(t *testing.T) {
	t.Parallel()
	const iban = "DE89370400440532013000"
	for text, want := range map[string]string{
		"Pay to account DE89 3704 0044 0532 0130 00.":                iban,
		"> de89 3704 0044\r\n> 0532 0130 00":                         iban,
		"<td>IBAN</td><td>DE89&nbsp;3704&nbsp;00440532013000</td>":   iban,
		"<p>to DE8937<span>0400</span>440532013000</p>":              iban,
		"DE89\xA03704\xA00044\xA00532\xA00130\xA000":                 iban,
		"IBAN: DE 89 370 400 44 0532 013 000, BIC COBADEFF":          iban,
		"IBANDE89.3704.0044.0532.0130.00":                            iban,
		"IT60 X 05428 11101 000000123456":                            "IT60X0542811101000000123456",
		"ES91 2100 0418 45 0200051332":                               "ES9121000418450200051332",
		"FR14 20041 01005 0500013M026 06":                            "FR1420041010050500013M02606",
		"NL91 abna 0417 1643 00":                                     "NL91ABNA0417164300",
		"na rachunek 61 1090 1014 0000 0712 1981 2874":               "PL61109010140000071219812874",
		"PL 61109010140000071219812874":                              "PL61109010140000071219812874",
		"DE88 3704 0044 0532 0130 00, DE89 3704 0044 0532 0130 001":  "",
		"Routing 021000021, account no. 12-345678":                   "021000021 12345678",
		"Pay invoice 20260017 to our account by 2026-12-20, please.": "",
		"VAT ID DE111111125, phone 030 1234567":                      "",
	} {
		require.Equal(t, want, strings.Join(InMail(text), " "), text)
	}
}
