package diff

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

func TestCompletedFileHasItsOwnKeyOrNone(t *testing.T) {
	t.Parallel()
	const invoice = `<u:Invoice xmlns:u="urn:oasis:names:specification:ubl:schema:xsd:Invoice-2" xmlns:a="urn:oasis:names:specification:ubl:schema:xsd:CommonAggregateComponents-2" ` +
		`xmlns="urn:oasis:names:specification:ubl:schema:xsd:CommonBasicComponents-2"><ID>RÄ-12</ID><IssueDate>2026-11-02</IssueDate><a:AccountingSupplierParty><a:Party>` +
		`<EndpointID schemeID="0088">4098765000014</EndpointID></a:Party></a:AccountingSupplierParty><Note>Thank you for your order, Müller</Note></u:Invoice>`
	padded := edited(x12, "* *", "*          *", "ZZ*A*", "ZZ*A              *", "ZZ*B*", "ZZ*B              *", "00401*71", "00401*000000071", "IEA*1*71", "IEA*1*000000071")
	chain, err := msgkey.Options{Version: msgkey.CurrentVersion()}.NewChain(msgkey.Auto)
	require.NoError(t, err)
	for _, file := range []string{edifact, "UNA:+.? '\r\n" + edited(edifact, "+A+", "+M\xfcller+", "'", "'\r\n"), padded, edited(padded, "~", "\n"), invoice} {
		want, code := chain.Extract(&msgkey.Message{Value: []byte(file)})
		require.Empty(t, code, file)
		for n := range len(file) {
			if got, code := chain.Extract(&msgkey.Message{Value: Complete([]byte(file[:n]))}); code == "" || n > len(file)-40 {
				require.Equal(t, want.Key, got.Key, file[:n])
			}
		}
	}
}

func TestResendMustCoverEveryMessage(t *testing.T) {
	t.Parallel()
	open := func(text string) *Document { return opened([]byte(text)) }
	first, _, _ := strings.Cut(edifact, "UNZ")
	require.True(t, open(edifact).Covers(open(first)))
	unnumbered, _, _ := strings.Cut(first, "BGM")
	require.False(t, open(edifact).Covers(open(unnumbered)))
	require.False(t, open(edited(edifact, "R1", "R2")).Covers(open(first)))
	require.False(t, open(edifact).Covers(open(first+"UNH+2+INVOIC'BGM+380+R2'LI")))
}
