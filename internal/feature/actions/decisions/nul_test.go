package decisions

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAReasonMayQuoteTheEscapeOfNUL(t *testing.T) {
	t.Parallel()
	for reason, want := range map[string]bool{`bad \u0000 in line 3`: false, `\\u0000`: false, "\x00": true, "\\\x00": true} {
		receipt, err := json.Marshal(reason)
		require.NoError(t, err)
		require.Equal(t, want, hasNUL(receipt), "%q", reason)
	}
}
