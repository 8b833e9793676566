package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTryGivesEachFileItsOutcome(t *testing.T) {
	t.Parallel()
	var outcomes []string
	for _, d := range tryFiles(t, exitDone, folderOf(t, map[string]string{"a": interchange, "b": interchange, "c": "", "d.zip": "PK\x03\x04...."})).Documents {
		outcomes = append(outcomes, d.Outcome)
	}
	require.Equal(t, []string{"delivered", "resend", "unreadable", "unreadable"}, outcomes)
}
