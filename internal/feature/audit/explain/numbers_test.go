package explain_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/feature/audit/explain"
)

func TestNumbersOfDamagedFiles(t *testing.T) {
	t.Parallel()
	const unb = "UNB+UNOC:3+A+B+261201:0815+77'UNH+1+INVOIC:D:96A:UN'"
	for value, want := range map[string]string{
		unb + "BGM+380+R/1|\xff+9'DTM+1":                                             "/77/R%2F1%7C%FF",
		"<Invoice><cbc:ProfileID>p</cbc:ProfileID><cbc:ID> R-2 </cbc:ID><cbc:ID>1</": "/R-2",
		"<a><ram:ID>urn</ram:ID><rsm:ExchangedDocument><ram:ID>R-3</ram:ID>":         "/R-3",
		"<Invoice><ID>R-": "",
		"BGM+380+R-4'":    "",
	} {
		require.Equal(t, want, explain.Numbers([]byte(value), nil), value)
	}
	require.Less(t, len(explain.Numbers([]byte(unb+strings.Repeat("BGM+380+R-5'", 5000)), nil)), 2000)
}
