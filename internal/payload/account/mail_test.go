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
		"Routing 021000021, account no. 12-345678":                   "021000021 12345678",
		"Pay invoice 20260017 to our account by 2026-12-20, please.": "",
		"VAT ID DE111111125, phone 030 1234567":                      "",
	} {
		require.Equal(t, want, strings.Join(InMail(text), " "), text)
	}
}
