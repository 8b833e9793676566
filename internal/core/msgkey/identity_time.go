package msgkey

import (
	"bytes"
	"slices"
)

// HashDocument masks a valid creation time: it overwrites the digits with their layout, which is a valid
// time itself. So a malformed time still counts, and so do a time's presence, precision and zone.

// Layouts, written as for package time.
const (
	shortDay, longDay  = "060102", "20060102"
	toMinute, toSecond = "1504", "150405"
	xmlDay, xmlClock   = "2006-01-02T", "15:04:05"
)

// mask overwrites the start of value with the first layout that it has, and returns that one's length.
func mask(value []byte, layouts ...string) int {
	for _, layout := range layouts {
		if len(value) >= len(layout) && hasLayout(value, layout) {
			return copy(value, layout)
		}
	}
	return 0
}

// hasLayout checks each pair of digits, and the separators. It allows 29 February in any year.
func hasLayout(value []byte, layout string) bool {
	days := [...]int{0, 31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31}
	ok := true
	for i, month := 0, 0; ok && i < len(layout); i++ {
		if ok = value[i] == layout[i]; !isDigit(layout[i]) {
			continue
		}
		n, numeric := countOf(value[i : i+2])
		switch ok = numeric; layout[i : i+2] {
		case "01":
			ok, month = ok && n < len(days), n
		case "02":
			ok = ok && n >= 1 && n <= days[month]
		case "15":
			ok = ok && n < 24
		case "04", "05":
			ok = ok && n < 60
		}
		i++
	}
	return ok
}

// maskClock masks HHMM or HHMMSS, with the decimal seconds of X12.
func maskClock(value []byte) {
	if n := mask(value, toSecond, toMinute); n == len(toSecond) && digits(value) {
		copy(value[n:], "00")
	}
}

// maskSegment masks the time of day in the form of a segment that says when its document was made.
func maskSegment(segment []byte) {
	switch {
	case hasPrefix(segment, "BSN\x1D"):
		maskClock(elementOf(segment, 4))
	case hasPrefix(segment, x12CreatedAt):
		maskClock(elementOf(segment, 3))
	case hasPrefix(segment, edifactCreatedAt):
		stamp, format, _ := bytes.Cut(segment[len(edifactCreatedAt):], []byte{formComponent})
		clock := stamp[dayLength(len(stamp), string(format)):]
		if slices.Contains([]string{"202", "204", "302", "304"}, string(format)) {
			mask(clock, toSecond)
		} else {
			mask(clock, toMinute)
		}
	}
}

// maskedXMLTime returns a masked copy of xs:time or xs:dateTime. It drops the fraction of a
// second, whose length varies.
func maskedXMLTime(value []byte) []byte {
	value = bytes.Clone(trimBlanks(value))
	n := mask(value, xmlDay+xmlClock, xmlClock)
	if rest := value[n:]; n > 0 && len(rest) > 1 && rest[0] == '.' && isDigit(rest[1]) {
		return append(value[:n], bytes.TrimLeft(rest[1:], "0123456789")...)
	}
	return value
}
