package cli

import (
	"errors"
	"time"

	"dedupledger/internal/base/setting"
)

// timeAhead parses an RFC 3339 time, or a duration from now such as 90m or 30d.
func timeAhead(text string, now time.Time) (time.Time, error) {
	if at, err := time.Parse(time.RFC3339, text); err == nil {
		return at, nil
	}
	wait, err := setting.Duration(text)
	if err != nil {
		return time.Time{}, errors.New("write a time, as 2026-11-29T14:00:00Z, or how long until then, as 90m or 30d")
	}
	return now.Add(wait), nil
}
