package cli

import (
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/internal/base/setting"
)

// spanFlags holds --since and --until.
type spanFlags struct {
	since, until string
}

const sinceUsage = "start `TIME`: RFC 3339, a date (UTC), or an age such as 90m or 30d"

func (f *spanFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.since, "since", "", sinceUsage+" (default: the last 30 days)")
	c.Flags().StringVar(&f.until, "until", "", "end `TIME`, exclusive (default: now)")
}

// into adds the flags to a query.
func (f *spanFlags) into(c *cobra.Command, q url.Values, now time.Time) error {
	times := map[string]time.Time{}
	for name, text := range map[string]string{"since": f.since, "until": f.until} {
		if text == "" {
			continue
		}
		at, err := parseTimeOrAge(text, now)
		if err != nil {
			return usage(c, fmt.Errorf("--%s %q: %w", name, text, err))
		}
		q.Set(name, at.UTC().Format(time.RFC3339Nano))
		times[name] = at
	}
	if len(times) == 2 && !times["until"].After(times["since"]) {
		return usage(c, errors.New("the range is empty or reversed: --until must be after --since"))
	}
	return nil
}

// parseTimeOrAge parses a timestamp, a date or an age.
func parseTimeOrAge(text string, now time.Time) (time.Time, error) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", time.DateOnly} {
		if at, err := time.Parse(layout, text); err == nil {
			return at, nil
		}
	}
	age, err := setting.Duration(text)
	if err != nil {
		return time.Time{}, errors.New("must be RFC 3339 (2026-11-28T00:00:00Z), a date, or an age such as 90m or 30d")
	}
	return now.Add(-age), nil
}
