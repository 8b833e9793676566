package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestWhereADocumentLooksForNeighbors(t *testing.T) {
	t.Parallel()
	observed := Rule{Match: Setting[string]{Value: "acme:{new,try*}", Set: true}, Mode: Setting[string]{Value: ModeObserve, Set: true}}
	set, err := Preset{Hub: true, Channels: []string{"as2"}, Separate: []string{"*:out", "beta:van"}}.New([]Rule{observed}, true)
	require.NoError(t, err)
	document := func(v msgkey.Version, flow, date string) ledger.Document {
		invoice := "UNB+UNOC:3+A+B+261228:0800+1'UNH+1+INVOIC:D:96A:UN'BGM+380+7+9'DTM+137:" + date + ":102'UNT+4+1'UNZ+1+1'"
		return NewKeyer(set.At(v)).Key(topics.Scope{Tenant: "acme", Flow: flow}, []byte(invoice), nil).Document
	}

	for flow, peers := range map[string]string{"as2": "-out -new -try* +*", "van": "-out -new -try* +*", "out": "", "new": ""} {
		require.Equal(t, peers, document(msgkey.Version9, flow, "20260601").Peers, flow)
	}
	for date, other := range map[string]string{
		"20261228": "document:A/B/INVOIC:380/7/2027/9", "20270105": "document:A/B/INVOIC:380/7/2026/9", "20260601": "", "20261340": "",
	} {
		require.Equal(t, other, document(msgkey.Version9, "as2", date).OtherYear, date)
	}

	released := document(msgkey.Version8, "van", "20261228")
	require.Equal(t, "2026-12-28", released.Date)
	require.Empty(t, released.Peers+released.OtherYear, "a hub looks for none until it is activated")
}
