package topics

import (
	"math"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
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
	case kept, rec.Attrs.TimestampType() > 0: // the broker's time of append
		return time.Time{}
	case o.Reference && o.Reason == "output.rejected": // up to release 0.2.0: the current time, without the header
		return time.Time{}
	}
	return RecordTime(rec)
}
