package cli

import (
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestShortRankingsAreCountedByHour(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)
	for query, want := range map[string]bool{
		"": false, "since=2026-03-10T11:00:00.5Z": true, "since=2026-03-08T12:00:00Z": true, "since=2026-03-07T12:00:00Z": false,
		"since=2026-01-01T00:00:00Z&until=2026-01-02T00:00:00Z": true,
	} {
		q, err := url.ParseQuery(query)
		require.NoError(t, err)
		require.Equal(t, want, isShort(q, now), query)
	}
}
