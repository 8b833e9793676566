package state

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

func TestAnOlderReleaseCannotWidenASelection(t *testing.T) {
	want := client.ReplaySelection{Offsets: []string{"0:1-2"}, Partner: "type=A:14", Type: "INVOIC"}
	var r Replay
	r.Select(want)
	r.Selection.Partner, r.Selection.Type = "", "" // as when it copies the receipt
	require.Equal(t, &want, r.Selected())
}
