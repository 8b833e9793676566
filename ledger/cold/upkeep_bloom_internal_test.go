package cold

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyLastingSummaryFailuresAreLogged(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		worksEvery, warnings int
	}{
		"never works":        {1 << 30, 3},
		"works now and then": {int(summarizeWarning/summarizeEvery) - 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 3*summarizeWarning+time.Minute)
				defer cancel()
				var log strings.Builder
				calls := 0
				keepSummarizing(ctx, slog.New(slog.NewTextHandler(&log, nil)), func(context.Context, int) error {
					if calls++; calls%c.worksEvery == 0 {
						return nil
					}
					return errors.New("no space left")
				})
				require.Equal(t, c.warnings, strings.Count(log.String(), "level=WARN"))
				require.Equal(t, c.warnings, strings.Count(log.String(), "no space left"))
			})
		})
	}
}
