package diff

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRenumberedLinesHideNoPrice(t *testing.T) {
	t.Parallel()
	for line, document := range map[string]string{
		"LIN+%d++A%d'PRI+AAA:%d'":       "UNB+A'UNH+1+INVOIC'#UNS+S'",
		"IT1*%d*1*EA*%[3]d**UP*A%[2]d~": edited(x12, "IT1*1*5*EA*9.50~", "#"),
		"<InvoiceLine><ID>%d</ID><Item><Name>A%d</Name></Item><Price>%d</Price></InvoiceLine>": "<Invoice>#</Invoice>",
		`{"lineNumber":%d,"sku":"A%d","amount":%d},`:                                           `{"lines":[#{}]}`,
	} {
		var before, after []byte
		for i := 1; i <= 200; i++ {
			price := i
			if i == 2 || i == 190 {
				price = 999
			}
			if before = fmt.Appendf(before, line, i, i, i); i > 1 {
				after = fmt.Appendf(after, line, i-1, i, price)
			}
		}
		changes := listed(edited(document, "#", string(before)), edited(document, "#", string(after)))
		require.Less(t, len(changes), 10, line)
		require.Contains(t, changes[0], " 2 → 999")
		require.Contains(t, changes[1], " 190 → 999")
		require.Contains(t, changes[len(changes)-1], "199 lines")
	}
}

func TestBatchInAnyOrderMarksOnlyAChangedAccount(t *testing.T) {
	t.Parallel()
	batch := func(order ...int) string {
		text := []byte("UNB+A'")
		for i, n := range order {
			text = fmt.Appendf(text, "UNH+%d+INVOIC'BGM+380+R%d'FII+RB+70%d'MOA+86:10%[2]d'UNT+5+%[1]d'", i, n, n%5)
		}
		return string(text)
	}
	alarms := func(resent string) int {
		return strings.Count(fmt.Sprint(listed(batch(0, 1, 2, 3, 4), resent)), "Bank")
	}
	rng := rand.New(rand.NewPCG(5, 6))
	for range 50 {
		resent := batch(rng.Perm(5)...)
		require.Zero(t, alarms(resent), resent)
		require.Zero(t, alarms(edited(resent, "86:10", "86:20")), resent)
		require.Equal(t, 1, alarms(edited(resent, "703", "999")), resent)
		require.Equal(t, 2, alarms(edited(resent, "703", "701", "701", "703")), resent)
	}
	require.Zero(t, alarms(batch(0, 1, 3, 4)), "an invoice is left out")
	require.Zero(t, alarms(batch(0, 1, 2, 3, 4, 5)), "a further invoice to a known account")
	require.Equal(t, 1, alarms(edited(batch(0, 1, 2, 3, 4, 5), "R5'FII+RB+700", "R5'FII+RB+999")))
}
