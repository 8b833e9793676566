package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/topics"
)

func TestARuleMovesATypeForOnePartner(t *testing.T) {
	t.Parallel()
	s := newSet(t, true, "match=a:b key=edifact:A/* document_classes=[ORDERS=state]", "match=a:b aliases=[document]")
	for sender, want := range map[string][]string{"A": nil, "B": {"document:B/H/ORDERS/7//any"}} {
		change := "UNB+UNOC:3+" + sender + "+H+261102:0800+1'UNH+1+ORDCHG'BGM+230+7'UNT+3+1'UNZ+1+1'"
		require.Equal(t, want, s.key(topics.Scope{Tenant: "a", Flow: "b"}, []byte(change), nil).Aliases)
	}
	for moves, cause := range map[string]string{
		"820": "TYPE=CLASS", "820=twice": "TYPE=CLASS", "214=once": "X12 set", "delfor=once": "DELFOR", "Invoice=once": "invoice_date", "820=once 820=state": "twice",
	} {
		_, err := New([]Rule{rule(t, 0, "match=a:b document_classes=["+moves+"]")}, true)
		require.ErrorContains(t, err, cause)
	}
}
