package explain

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// oneEvent is a ledger that has one event, and counts the look-ups by address.
type oneEvent struct {
	event     ledger.RecordEvent
	byAddress int
}

func (l *oneEvent) At(context.Context, *ledger.AtQuery) (*ledger.At, error) {
	l.byAddress++
	return &ledger.At{Events: []ledger.RecordEvent{l.event}}, nil
}

func (l *oneEvent) History(context.Context, *ledger.HistoryQuery) (*ledger.History, error) {
	return &ledger.History{Events: []ledger.Event{{Record: &l.event}}}, nil
}

func TestTheItemOfAPayloadSparesTheLookUpByAddress(t *testing.T) {
	t.Parallel()
	origin := ledger.Origin{Ingress: ledger.IngressKafka, Topic: ledger.TopicID{1}, Offset: 7}
	item := ledger.RecordEvent{
		Scope: "acme:as2", Key: "k", RowKey: "k", Origin: origin, Verdict: ledger.Drift, RowFirstSeenAt: time.Unix(1000, 0),
	}
	outdated := item
	outdated.RowFirstSeenAt = time.Unix(500, 0)

	for name, c := range map[string]struct {
		item      *ledger.RecordEvent
		byAddress int
	}{
		"its item":                    {&item, 0},
		"no item":                     {nil, 1},
		"an item that has been moved": {&outdated, 1},
	} {
		from := &oneEvent{event: item}
		payload := &Payload{
			Key: ledger.Key{Scope: item.Scope, Key: item.Key},
			raw: ledger.RecordAddress{Topic: origin.Topic.String(), Offset: origin.Offset},
		}
		payload.HeldAs(c.item)

		arrival, _, err := (&Inspector{Ledger: from}).arrivalOf(t.Context(), oneTenant("acme"), payload)
		require.NoError(t, err, name)
		require.Equal(t, item.RowFirstSeenAt, arrival.OriginalAt, name)
		require.Equal(t, c.byAddress, from.byAddress, name)
	}
}
