package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestMonthsFormats(t *testing.T) {
	t.Parallel()
	for format, want := range map[string]string{
		"table": "MONTH    ROWS      SIZE    STATE   PREFIX INDEX  PAYLOAD INDEX\n2026-09  98114203  41 GiB  closed  yes           btree\n2026-12  0         96 KiB  ready   no            bloom\n",
		"csv":   "month,rows,bytes,state,prefixIndex,payloadIndex\n2026-09,98114203,44023414784,closed,yes,btree\n2026-12,0,98304,ready,no,bloom\n",
		"jsonl": `{"month":"2026-09","rows":98114203,"bytes":44023414784,"state":"closed","prefixIndex":"yes","payloadIndex":"btree"}` + "\n" +
			`{"month":"2026-12","rows":0,"bytes":98304,"state":"ready","prefixIndex":"no","payloadIndex":"bloom"}` + "\n",
	} {
		var out strings.Builder
		require.NoError(t, (&program{output: format, stdout: &out}).printMonths([]ledger.Month{
			{Name: "2026-09", Rows: 98114203, Bytes: 41 << 30, State: ledger.MonthClosed, PrefixIndex: ledger.IndexValid, PayloadIndex: "btree"},
			{Name: "2026-12", Bytes: 96 << 10, State: ledger.MonthReady, PrefixIndex: ledger.IndexMissing, PayloadIndex: "bloom"},
		}))
		require.Equal(t, want, out.String())
	}
}

func TestMonthsAndWarmUsage(t *testing.T) {
	t.Parallel()
	for args, says := range map[string]string{
		"months":                   "missing command; use one of ensure, list",
		"months list":              "postgres.url",
		"months ensure --ahead 0":  "--ahead 0: write 1 to 24",
		"months ensure --ahead 25": "--ahead 25: write 1 to 24",
		"warm":                     "redis.addrs",
		"warm --rate 5/m":          `--rate "5/m": expected a rate from 1/s to 1000k/s`,
		"warm --scope a/b":         `--scope "a/b": '/' can never match`,
		"warm --scope=":            `--scope "": empty glob`,
	} {
		o := call{}.run(t, strings.Fields(args)...)
		require.Equal(t, exitUsage, o.code, args)
		require.Contains(t, o.stderr, says, args)
		require.NotContains(t, o.stderr, "kafka.brokers", args)
	}
}
