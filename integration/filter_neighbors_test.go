package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

//suite:full
func TestNeighborsAreHeldAndReleasedAcrossARestore(t *testing.T) {
	t.Parallel()
	o, pg := operateOnOwnPostgres(t, setup{Hub: true, Partitions: 1})
	control := 0
	send := func(flow, number, date string) topics.Output {
		t.Helper()
		control++
		invoice := filledSample(t, "message.edi", "type=INVOIC", "bgm=380+"+number+"+9", "date="+date, fmt.Sprint("control=", control))
		outputs := o.outputsOf(t, o.raw[0], &kgo.Record{Key: []byte("acme:" + flow), Value: []byte(invoice)})
		return outputs[len(outputs)-1]
	}
	const december, january = "20261228", "20270105"
	send("edifact", "0", december)
	backup := o.copyData(t, pg)

	for _, number := range []string{"A", "B", "C"} {
		require.Equal(t, ledger.New, send("edifact", number, december).Verdict)
	}
	require.Equal(t, ledger.New, send("van", "D", december).Verdict)
	overVAN := send("van", "A", december)
	reprint := send("edifact", "B", january)
	waiting := send("edifact", "D", december)
	require.Equal(t, ledger.ReasonOtherFlow, overVAN.Reason)
	require.Equal(t, ledger.ReasonOtherYear, reprint.Reason)
	require.Equal(t, ledger.ReasonOtherFlow, waiting.Reason)
	o.resent(t, "release", overVAN.Origin.String())
	o.resent(t, "release", reprint.Origin.String())

	o.f.term(t)
	o.putBack(t, pg, backup)
	o.f = o.start(t, 0, oneSession)
	require.Equal(t, ledger.Seen, send("van", "A", december).Verdict)
	require.Equal(t, ledger.Seen, send("edifact", "B", january).Verdict)
	require.Equal(t, ledger.ReasonRepeated, send("edifact", "D", december).Reason)
	require.Equal(t, ledger.ReasonOtherYear, send("edifact", "C", january).Reason)
	require.Equal(t, ledger.ReasonOtherFlow, send("van", "C", december).Reason)
	o.awaitSQL(t, "select count(*) = 3 from dedup_sighting where state = 'open'")

	o.resent(t, "release", waiting.Origin.String())
	require.Equal(t, ledger.Seen, send("edifact", "D", december).Verdict)
	clean := o.committedIn(t, o.clean[0])
	require.Len(t, clean, 8, "five first copies and three releases")
	for _, rec := range clean {
		require.Empty(t, header(rec, topics.HeaderVersionOf))
	}
}
