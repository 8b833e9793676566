package state

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

func TestAPartnerAndTypeAmongTheOffsetsAreRead(t *testing.T) {
	want := client.ReplaySelection{Offsets: []string{"0:1-2"}, Partner: "type=A:14", Type: "INVOIC"}
	r := Replay{Selection: client.ReplaySelection{Offsets: []string{"0:1-2", "partner=type=A:14", "type=INVOIC"}}}
	require.Equal(t, &want, r.Selected())
}
