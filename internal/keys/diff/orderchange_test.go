package diff

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

func TestAnOrderChangeRemovesNoLine(t *testing.T) {
	t.Parallel()
	edifact := func(kind, body string) string {
		return "UNB+UNOC:3+A+B+261129:0930+1'UNH+1+" + kind + ":D:96A:UN'" + body + "UNT+9+1'UNZ+1+1'"
	}
	x12 := func(kind, body string) string {
		return "ISA*00*          *00*          *ZZ*NORTHWIND      *ZZ*HUBONE         *261129*1402*U*00401*000000001*0*P*>~ST*" + kind + "*1~" + body + "SE*6*1~IEA*1*000000001~"
	}
	compared := func(a, b string) Result { return Compare(opened([]byte(a)), opened([]byte(b))) }
	order, change := edifact("ORDERS", "BGM+220+7'LIN+1++A'QTY+21:5'LIN+2++B'QTY+21:6'"), edifact("ORDCHG", "BGM+230+7'LIN+2+3+B'QTY+21:9'")
	for _, pair := range [][2]string{
		{order, change},
		{change, order},
		{change, edifact("ORDCHG", "BGM+230+7'LIN+1+3+A'QTY+21:2'")},
		{x12("850", "BEG*00*SA*7~PO1*1*5~PO1*2*6~"), x12("860", "BCH*04*SA*7~POC*2*QI*9~")},
		{"<Order><ID>7</ID><OrderLine/></Order>", "<OrderChange><ID>C1</ID></OrderChange>"},
	} {
		r := compared(pair[0], pair[1])
		require.Empty(t, r.Changes, pair[1])
		require.Contains(t, r.Summary(), "order change")
		require.False(t, r.SameFields())
		require.NotEmpty(t, r.Rows)
		for _, row := range r.Rows {
			require.Nil(t, row.Original)
		}
	}
	require.Contains(t, compared(change, edifact("ORDCHG", "BGM+230+7'LIN+2+3+B'QTY+21:8'")).Summary(), "9 → 8", "the same change")
	require.Equal(t, client.BankChanged, compared(order, edifact("ORDCHG", "BGM+230+7'FII+RB+DE89370400440532013000'")).Bank)
}
