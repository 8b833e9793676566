package setting

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"time"

	"github.com/prometheus/common/model"
)

// Day and Year have fixed lengths, regardless of the calendar.
const (
	Day  = 24 * time.Hour
	Year = 365 * Day
)

var durationUnits = []struct {
	unit  string
	scale time.Duration
}{
	{"d", Day}, {"h", time.Hour}, {"m", time.Minute}, {"s", time.Second}, {"ms", time.Millisecond},
}

// months get an error of their own, or their writer would go on to write minutes.
var months = regexp.MustCompile(`^\d+ *(M$|(?i:mo))`)

// Duration reads Prometheus's syntax: 500ms 30s 15m 1h30m 7d 2w 10y. "0" needs no unit.
func Duration(text string) (time.Duration, error) {
	d, err := model.ParseDuration(text)
	switch {
	case err == nil:
		return time.Duration(d), nil
	case months.MatchString(text):
		return 0, errors.New("not a duration; for six months, write 180d")
	}
	return 0, errors.New("not a duration; write a whole number with ms, s, m, h, d or y")
}

// DurationWithin is Duration with bounds, which its error names.
func DurationWithin(text string, minimum, maximum time.Duration) (time.Duration, error) {
	d, err := Duration(text)
	if err != nil {
		return 0, fmt.Errorf("%w (%s to %s)", err, FormatDuration(minimum), FormatDuration(maximum))
	}
	if d < minimum || d > maximum {
		return 0, fmt.Errorf("out of range; write %s to %s", FormatDuration(minimum), FormatDuration(maximum))
	}
	return d, nil
}

// FormatDuration formats d in the largest unit, up to days, that divides it evenly.
func FormatDuration(d time.Duration) string {
	for _, u := range durationUnits {
		if d != 0 && d%u.scale == 0 {
			return strconv.FormatInt(int64(d/u.scale), 10) + u.unit
		}
	}
	if d == 0 {
		return "0"
	}
	return d.String()
}
