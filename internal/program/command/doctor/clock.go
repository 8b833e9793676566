package doctor

import (
	"strings"
	"time"
)

const areaClocks = "clocks"

// maxClockSkew is the tolerated clock skew. NTP achieves milliseconds.
const maxClockSkew = 2 * time.Second

// Reading is a remote clock's time, taken between two local readings.
type Reading struct {
	Who                   string
	Before, Theirs, After time.Time
}

// Ahead returns the least possible skew, negative if the remote clock is slow.
func (r Reading) Ahead() time.Duration {
	switch {
	case r.Theirs.Before(r.Before):
		return r.Theirs.Sub(r.Before)
	case r.Theirs.After(r.After):
		return r.Theirs.Sub(r.After)
	}
	return 0
}

// JudgeClocks reports clock skew. Skew affects logs, ages and certificates, but no
// verdict: windows use only PostgreSQL's clock.
func JudgeClocks(readings ...Reading) (fs Findings) {
	var who []string
	for _, r := range readings {
		if r.Theirs.IsZero() {
			continue
		}
		who = append(who, r.Who)
		if d := r.Ahead(); d.Abs() > maxClockSkew {
			where := "ahead of"
			if d < 0 {
				where = "behind"
			}
			fs.add(Warn, areaClocks, "enable NTP on both machines", "the clock of %s is %s %s this machine's: windows use PostgreSQL's clock; retention uses broker and producer clocks", r.Who, d.Abs().Round(time.Millisecond), where)
		}
	}
	if len(who) == 0 {
		return fs
	}
	return fs.orOK(areaClocks, "this machine and %s within %s", strings.Join(who, ", "), maxClockSkew)
}
