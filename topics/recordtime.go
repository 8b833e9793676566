package topics

import (
	"math"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

// RecordTime returns a record's timestamp, or zero if it has none (-1) or lies after the
// year 2262. franz-go lets such a time overflow, which leaves a fraction of a millisecond.
func RecordTime(rec *kgo.Record) time.Time {
	if t := rec.Timestamp; t.Unix() >= 0 && t.Nanosecond()%int(time.Millisecond) == 0 {
		return t
	}
	return time.Time{}
}

// RawTime returns the timestamp of the raw record of rec, from which o was read. It is zero
// if the output does not show it.
func (o *Output) RawTime(rec *kgo.Record) time.Time {
	text, kept := Last(rec.Headers, HeaderTimestamp)
	switch ms, ok := parseNumber(string(text), math.MaxInt64); {
	case ok:
		return time.UnixMilli(ms)
	case rec.Attrs.TimestampType() > 0 && o.WindowStart.Before(o.FirstSeenAt): // zero without that header
		return o.WindowStart
	case kept, rec.Attrs.TimestampType() > 0: // the broker's time of append
		return time.Time{}
	case o.Reference && o.Reason == CodeOutputRejected: // up to release 0.2.0: the current time, without the header
		return time.Time{}
	}
	return RecordTime(rec)
}

// recordWindow writes the window on the records' clock, which recovery needs to rebuild the row.
func (w *headerWriter) recordWindow(in *kgo.Record, e *ledger.Entry) {
	start := RecordTime(in)
	if start.UnixMilli() <= 0 || start.After(e.FirstSeenAt) {
		start = e.FirstSeenAt
	}
	w.add(HeaderWindow, len(w.buf), appendTime(append(appendTime(w.buf, start), '/'), e.WindowEnd))
}

// recordWindow parses HeaderWindow, if it is present.
func (r *headerReader) recordWindow() (start, end time.Time) {
	text := r.last(HeaderWindow)
	if text == "" {
		return start, end
	}
	from, to, _ := strings.Cut(text, "/")
	start, badStart := time.Parse(TimeLayout, from)
	end, badEnd := time.Parse(TimeLayout, to)
	if badStart != nil || badEnd != nil || start.Unix() < 0 {
		r.fail(HeaderWindow, "two times with a slash between them")
	}
	return start.UTC(), end.UTC()
}
