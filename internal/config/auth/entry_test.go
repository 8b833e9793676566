package auth

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
)

func TestExpiryAsPeopleWriteIt(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"2027-03-01T00:00:00Z", "2027-03-01", "2027-03-01 00:00:00Z", "2027-03-01T01:00:00+0100"} {
		var e entry
		require.NoError(t, e.readExpires(setting.Written{Shape: setting.Scalar, Text: text}), text)
		require.True(t, e.expires.Equal(time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)), text)
	}
}
