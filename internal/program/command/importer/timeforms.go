package importer

import (
	"regexp"
	"strconv"
	"strings"
	"time"
)

// timeForms rewrite, in order, upper-case times of other systems to "date time zone".
var timeForms = []struct {
	from *regexp.Regexp
	to   string
}{
	{regexp.MustCompile(`^(MON|TUE|WED|THU|FRI|SAT|SUN)[A-Z]*,? `), ""},
	// The zone's name after its offset: Java's [Europe/Berlin], JavaScript's (…), Go's CET.
	{regexp.MustCompile(`(Z|[+-]\d\d:?\d\d)( ?\[.+\]| \(.+\)| [A-Z]{3,5})$`), "$1"},
	{regexp.MustCompile(`(?:GMT|UTC)([+-]\d\d(:?\d\d)?)$`), "$1"},
	// date(1), Java's Date and PostgreSQL: Dec 20 08:15:00 UTC 2026.
	{regexp.MustCompile(`^([A-Z]{3} \d\d?) (\d\d:[\d:.]+(?: [AP]M)?)((?: \S+)?) (\d{4})((?: \S+)?)$`), "$1 $4 $2$3$5"},
	// SAP, HL7, LDAP and ISO 8601's basic format. From 2013, the year cannot be a year and a month.
	{regexp.MustCompile(`^(20(?:1[3-9]|[2-9]\d)\d{4})[T _-]?(\d\d)(\d\d)(\d\d)([.,]\d+)?( ?[A-Z+-].*)?$`), "$1 $2:$3:$4$5$6"},
	{regexp.MustCompile(`^(20(?:1[3-9]|[2-9]\d)\d{4})[T _-]?(\d\d)(\d\d)(\d\d)(\d{3})$`), "$1 $2:$3:$4.$5"},
	{regexp.MustCompile(`^(20(?:1[3-9]|[2-9]\d)\d{4})[T _-]?(\d\d)(\d\d)( ?[A-Z+-].*)?$`), "$1 $2:$3$4"},
	// Db2, Oracle, file names and web server logs: 2026-12-20-08.15.00, 20/Dec/2026:08:15:00.
	{regexp.MustCompile(`^(\d{4}-\d\d-\d\d|\d\d?[./-]\w+[./-]\d{4})[T _:-](\d\d?)[.:-](\d\d)[.:-](\d\d)`), "$1 $2:$3:$4"},
	// Only names that mean one offset everywhere.
	{regexp.MustCompile(` (CET|MEZ)$`), " +01"},
	{regexp.MustCompile(` (CEST|MESZ|EET)$`), " +02"},
	{regexp.MustCompile(` EEST$`), " +03"},
}

// commonTime matches what psql and spreadsheets write, which needs no rewriting.
var commonTime = regexp.MustCompile(`^\d{4}-\d\d-\d\d( \d\d:[\d:.]+(\+\d\d)?)?$`)

func rewritten(text string) string {
	if commonTime.MatchString(text) {
		return text
	}
	text = strings.Join(strings.Fields(text), " ")
	for _, form := range timeForms {
		text = form.from.ReplaceAllString(text, form.to)
	}
	return text
}

// unixDigits matches seconds since 1970 and their fraction, also as milli-, micro- or
// nanoseconds. The first digit limits them to 2001 to 2033, where no date of digits looks alike.
var unixDigits = regexp.MustCompile(`^(?:/DATE\()?(1\d{9})(?:[.,](\d{1,9})|((?:\d{3}){1,3})(?:\.\d+)?)?(?:(?:[+-]\d{4})?\)/)?$`)

func unixTime(text string) (time.Time, bool) {
	parts := unixDigits.FindStringSubmatch(text)
	if parts == nil {
		return time.Time{}, false
	}
	seconds, _ := strconv.ParseInt(parts[1], 10, 64)
	nanoseconds, _ := strconv.ParseInt((parts[2] + parts[3] + "000000000")[:9], 10, 64)
	return time.Unix(seconds, nanoseconds), true
}
