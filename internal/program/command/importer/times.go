package importer

import (
	"regexp"
	"strconv"
	"strings"
	"time"
)

const timeAdvice = "write an RFC 3339 time, as in 2026-11-02T09:30:00Z, or a date (midnight UTC)"

// timeParts splits upper-case text into date, time of day and zone.
var timeParts = regexp.MustCompile(`^(.+?)(?:(?:T|,? +)(\d\d?:[\d:.,]+(?: ?[AP]M)?) ?(Z|UTC|GMT|[+-][\d:]+)?)?$`)

// firstSeen parses the times that other systems export.
func firstSeen(text string) (at time.Time, zoneless bool, bad *fieldError) {
	text = strings.TrimSpace(text)
	at, err := time.Parse(time.RFC3339Nano, text)
	cause := ""
	if err != nil {
		at, zoneless, cause = looseTime(strings.ToUpper(text))
	}
	if at = at.UTC(); at.Year() < 1970 || at.Year() > 9999 {
		return time.Time{}, false, &fieldError{columnFirst, text, cause + timeAdvice}
	}
	return time.UnixMicro(at.UnixMicro()).UTC(), zoneless, nil // PostgreSQL's precision
}

// looseTime returns the zero time if it cannot read text, with the cause if it knows one.
func looseTime(text string) (at time.Time, zoneless bool, cause string) {
	if at, ok := unixTime(text); ok {
		return at, false, ""
	}
	parts := timeParts.FindStringSubmatch(rewritten(text))
	if parts == nil {
		return at, false, ""
	}
	day, cause := parseDate(parts[1])
	clock, clockOK := parseAny(parts[2], "", "15:04:05", "15:04", "3:04:05 PM", "3:04 PM", "3:04:05PM", "3:04PM")
	zone, zoneOK := parseAny(parts[3], "", "Z07", "Z07:00", "Z0700", "MST")
	if day.IsZero() || !clockOK || !zoneOK {
		return at, false, cause
	}
	// Both are on the same default date, and zone is that day's midnight in the zone.
	midnight := time.Date(0, time.January, 1, 0, 0, 0, 0, time.UTC)
	return day.Add(clock.Sub(midnight) + zone.Sub(midnight)), parts[2] != "" && parts[3] == "", ""
}

func parseDate(text string) (day time.Time, cause string) {
	if day, ok := parseAny(text, "2006-1-2", "2006/1/2", "2006.1.2", "2.1.2006", "20060102",
		"2 Jan 2006", "2-Jan-2006", "2/Jan/2006", "2Jan2006", "2 January 2006", "Jan 2, 2006", "Jan 2 2006", "January 2, 2006", "January 2 2006"); ok {
		return day, ""
	}
	dayFirst, dayOK := parseAny(text, "2/1/2006", "2-1-2006")
	monthFirst, monthOK := parseAny(text, "1/2/2006", "1-2-2006")
	switch {
	case dayOK && monthOK && !dayFirst.Equal(monthFirst):
		return day, "is ambiguous: " + dayFirst.Format(time.DateOnly) + " or " + monthFirst.Format(time.DateOnly) + "; "
	case dayOK:
		return dayFirst, ""
	case monthOK:
		return monthFirst, ""
	}
	if _, ok := parseAny(text, "2/1/06", "1/2/06", "2.1.06", "2-Jan-06"); ok {
		return day, "is ambiguous: the year has two digits; "
	}
	if n, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64); err == nil && n >= 1e4 && n < 1e5 {
		return day, "is a spreadsheet's day number, which may count from 1900 or 1904; "
	}
	return day, ""
}

func parseAny(text string, layouts ...string) (time.Time, bool) {
	for _, layout := range layouts {
		if t, err := time.ParseInLocation(layout, text, time.UTC); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}
