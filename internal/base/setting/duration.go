package setting

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Day and Year have fixed lengths, regardless of the calendar.
const (
	Day  = 24 * time.Hour
	Year = 365 * Day
)

var errNotDuration = errors.New("not a duration")

// durationUnits lists the valid units and their common misspellings.
var durationUnits = []struct {
	unit  string
	scale time.Duration
	words []string
}{
	{"ms", time.Millisecond, []string{"msec", "msecs", "millisecond", "milliseconds"}},
	{"s", time.Second, []string{"sec", "secs", "second", "seconds"}},
	{"m", time.Minute, []string{"min", "mins", "minute", "minutes"}},
	{"h", time.Hour, []string{"hr", "hrs", "hour", "hours"}},
	{"d", Day, []string{"day", "days"}},
	{"y", Year, []string{"yr", "yrs", "year", "years"}},
}

// Duration reads a whole number and a unit: 500ms 30s 15m 12h 7d 10y. "0"
// needs no unit. The error says what was probably meant.
func Duration(text string) (time.Duration, error) {
	if text == "0" {
		return 0, nil
	}
	number, unit := splitNumber(text)
	for _, u := range durationUnits {
		if d, ok := scaled(number, u.scale); u.unit == unit && (ok || number == "0") {
			return d, nil
		}
	}
	if meant := guessDuration(text); meant != "" {
		return 0, fmt.Errorf("%w; write %s", errNotDuration, meant)
	}
	return 0, fmt.Errorf("%w; write a whole number with ms, s, m, h, d or y", errNotDuration)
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
	for _, u := range []int{4, 3, 2, 1, 0} {
		if unit := durationUnits[u]; d != 0 && d%unit.scale == 0 {
			return strconv.FormatInt(int64(d/unit.scale), 10) + unit.unit
		}
	}
	if d == 0 {
		return "0"
	}
	return d.String()
}

// guessDuration suggests valid syntax for "60 days", "2 weeks" or "1h30m", or returns "".
func guessDuration(text string) string {
	number, word := splitNumber(strings.TrimSpace(text))
	word = strings.TrimSpace(word)
	if word != "M" { // a capital M usually means months
		word = strings.ToLower(word)
	}
	if n, ok := scaled(number, 30*Day); ok && slices.Contains([]string{"M", "mo", "mon", "mons", "month", "months"}, word) {
		return FormatDuration(n) + " for " + number + " × 30 days"
	}
	if n, ok := scaled(number, 7*Day); ok && (word == "w" || word == "week" || word == "weeks") {
		return FormatDuration(n)
	}
	for _, u := range durationUnits {
		for _, w := range append([]string{u.unit}, u.words...) {
			if _, ok := scaled(number, u.scale); ok && w == word {
				return strings.TrimLeft(number, "0") + u.unit
			}
		}
	}
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 || d%time.Millisecond != 0 {
		return ""
	}
	return FormatDuration(d)
}

// splitNumber splits text after its leading digits.
func splitNumber(text string) (number, rest string) {
	rest = strings.TrimLeft(text, "0123456789")
	return text[:len(text)-len(rest)], rest
}

// scaled returns number × scale, or false if it is invalid, zero or overflows.
func scaled(number string, scale time.Duration) (time.Duration, bool) {
	n, err := strconv.ParseInt(number, 10, 64)
	if err != nil || n == 0 || n > math.MaxInt64/int64(scale) {
		return 0, false
	}
	return time.Duration(n) * scale, true
}
