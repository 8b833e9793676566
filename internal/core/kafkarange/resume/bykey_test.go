package resume

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestAPositionRemembersWhichDeliveriesWentByKey(t *testing.T) {
	t.Parallel()
	deliveries := Deliveries{Raw: "raw", Clean: "clean", Partition: 2}
	row := &ledger.PositionRow{}

	// The partition starts with these counts, and then filters ten records.
	for i, start := range []struct {
		raw, clean int64
		keepNumber bool
		byKeyUntil int64
	}{
		{raw: 3, clean: 2},
		{raw: 3, clean: 3, keepNumber: true, byKeyUntil: 10},
		{raw: 6, clean: 3, keepNumber: true, byKeyUntil: 10},
		{raw: 6, clean: 2, byKeyUntil: 10}, // clean was recreated
		{raw: 6, clean: 6, keepNumber: true, byKeyUntil: 40},
	} {
		outs := ledger.Outputs{"raw": {ledger.OutputCount: start.raw}, "clean": {ledger.OutputCount: start.clean}}
		deliveries.Carry(row, outs)
		require.Equal(t, start.keepNumber, deliveries.KeepNumber(outs), i)
		require.Equal(t, start.byKeyUntil, deliveries.ByKeyUntil(outs), i)

		row.Outputs = outs
		row.Decided.Offset += 10
	}
}
