package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// invoiceOver sends an invoice, and returns what became of it.
func (d desk) invoiceOver(flow, number, date string, control int) topics.Output {
	d.t.Helper()
	invoice := filledSample(d.t, "message.edi", "type=INVOIC", "bgm=380+"+number+"+9", "date="+date, fmt.Sprint("control=", control))
	outputs := d.outputsOf(d.t, d.raw[0], &kgo.Record{Key: []byte("acme:" + flow), Value: []byte(invoice)})
	return outputs[len(outputs)-1]
}

//suite:full
func TestADocumentFromAnotherFlowOrYearIsReleasedOnlyAlone(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.invoiceOver("as2", "A", "20261228", 1)
	d.invoiceOver("as2", "B", "20261228", 2)
	overVAN := d.invoiceOver("van", "A", "20261228", 1)
	reprint := d.invoiceOver("as2", "B", "20270105", 3)
	require.Equal(t, ledger.ReasonOtherFlow, overVAN.Reason)
	require.Equal(t, ledger.ReasonOtherYear, reprint.Reason)
	places := []string{overVAN.Origin.String(), reprint.Origin.String()}

	answer, err := d.f.post(t.Context(), "/v1/release", "maria", client.ReleaseRequest{Places: places, Reason: "all"})
	require.NoError(t, err)
	require.Len(t, d.received(), 2)
	require.Contains(t, fmt.Sprint(answer), "another flow")
	require.Contains(t, fmt.Sprint(answer), "another year")
	require.Contains(t, d.decide(1, "release", places[0], places[1]), "left open")
	require.Contains(t, d.decide(1, "release", "--reason-code", ledger.ReasonOtherFlow), "left open")
	require.Len(t, d.openItems(), 2)

	require.Contains(t, d.decide(0, "release", places[0]), "another flow")
	require.Contains(t, d.decide(0, "release", places[1]), "another year")
	require.Len(t, d.received(), 4)
}
