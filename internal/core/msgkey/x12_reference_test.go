package msgkey_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

// x12Sets puts each set, given as its ID and segments, into a group of its own.
func x12Sets(control string, sets ...string) string {
	text := "ISA*00*          *00*          *ZZ*A              *ZZ*B              *261102*0930*U*00401*0000000" + control + "*0*P*>~"
	for _, set := range sets {
		kind, body, _ := strings.Cut(set, "~")
		text += "GS*XX*A*B*20261102*0930*" + control + "*X*004010~ST*" + kind + "*00" + control + "~" + body + "~SE*9*00" + control + "~GE*1*" + control + "~"
	}
	return text + "IEA*1*0000000" + control + "~"
}

const (
	claimPayment = "835~BPR*I*500*C*CHK~TRN*1*700123*1999999999~SVC*HC>99213*600*500"
	numbered     = "810~BIG*20261102*RE-42"
)

func aliasOf(t *testing.T, value string) string {
	t.Helper()
	return resultOf(chain3(t, msgkey.Options{}, msgkey.Document).AsAlias(), value)
}

func TestAliasOfASetWithoutADocumentNumber(t *testing.T) {
	t.Parallel()
	alias := aliasOf(t, x12Sets("17", claimPayment))
	require.Equal(t, "document:ZZ:A/ZZ:B/835/700123:da19947c3ab773e1997ad1fad68fa581//00", alias)
	require.True(t, msgkey.Extractable(alias))
	require.Equal(t, alias, aliasOf(t, edited(x12Sets("18", claimPayment), "*", "|", ">", ":", "~", "~\r\n")))
	require.NotEqual(t, alias, aliasOf(t, edited(x12Sets("18", claimPayment), "600", "601")))
	require.NotEqual(t, alias, aliasOf(t, edited(x12Sets("18", claimPayment), "ZZ*B", "ZZ*C")))

	const claim = "837~BHT*0019*00*0123*20261102*0930*CH~CLM*C1*600"
	require.Regexp(t, `/set:3/RE-42:700123:0123/`, aliasOf(t, x12Sets("17", claim, claimPayment, numbered)))
}

func TestWhatMayRecurHasNoAlias(t *testing.T) {
	t.Parallel()
	for _, set := range []string{
		"276~BHT*0010*13*R1*20261102~TRN*1*7", "270~BHT*0022*13*R1", "997~AK1*PO*1~AK9*A*1*1*1", "855~BAK*00*AD*PO-7*20261102",
		"846~BIA*00*MB*1*20261102", "204~B2**CARR**S1", "820~BPR*C*500*C*ACH", "850~BEG*00*SA***20261102",
	} {
		require.Equal(t, string(msgkey.DocumentMissingNumber), aliasOf(t, x12Sets("17", set)), set)
	}
	require.Equal(t, string(msgkey.DocumentMissingNumber), aliasOf(t, x12Sets("17", numbered, "276~BHT*0010*13*R1")))
}

func TestAnAcknowledgementLeavesTheAliasOfItsNeighbour(t *testing.T) {
	t.Parallel()
	for _, set := range []string{numbered, claimPayment} {
		require.Equal(t, aliasOf(t, x12Sets("17", set)), aliasOf(t, x12Sets("18", "999~AK1*HC*1", set, "997~AK1*PO*1")))
	}
	require.Equal(t, "document:A:14/B:14/INVOIC:380/RE-42/2026/9", aliasOf(t, edifactOf("UNH+2+CONTRL:D:3:UN'UCI+7+B+A+7'UNT+3+2'", invoic)))
}

func TestPrimaryKeysDoNotGainFromAliases(t *testing.T) {
	t.Parallel()
	chain := chain3(t, msgkey.Options{}, msgkey.Document, msgkey.Auto)
	chain.AsAlias()
	for _, value := range []string{x12Sets("17", claimPayment), x12Sets("17", numbered, "997~AK1*PO*1")} {
		require.Equal(t, "x12:ZZ:A/ZZ:B/000000017", resultOf(chain, value))
	}
}
