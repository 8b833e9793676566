package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/testwrap"
)

func TestWhichPayloadsOrderPayments(t *testing.T) {
	t.Parallel()
	set, err := presetWithTypes(t, "- {name: run, root: Run, class: once, payments: true}\n- {name: list, root: List, class: once}").New(nil, true)
	require.NoError(t, err)

	edifact := func(kind string) string {
		return "UNB+UNOC:3+A+B+261102:0800+1'UNH+1+" + kind + ":D:96A:UN'BGM+452+1+9'UNT+3+1'UNZ+1+1'"
	}
	x12 := func(kind string) string {
		return "ISA*00*          *00*          *ZZ*ALPHA          *ZZ*HUB            *261102*0800*U*00401*000000001*0*P*>~" +
			"GS*RA*ALPHA*HUB*20261102*0800*1*X*004010~ST*" + kind + "*0001~TRN*1*7~SE*3*0001~GE*1*1~IEA*1*000000001~"
	}
	for payload, want := range map[string]bool{
		edifact("PAYMUL"): true, edifact("DIRDEB"): true, edifact("REMADV"): false, edifact("INVOIC"): false,
		x12("820"): true, x12("810"): false,
		testwrap.Pain(1, "DE89370400440532013000"): true,
		"<Run><Pay/></Run>":                        true, "<List><Item/></List>": false,
		`{"id": 1}`: false,
	} {
		for _, value := range []string{payload, testwrap.Gzip(1, payload), testwrap.ZIP(1, "a note", payload)} {
			require.Equal(t, want, OrdersPayments(set.Reader("acme:sftp"), []byte(value)), payload)
		}
	}
}
