package processor

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

// Status is the filter's current state, as reported by /readyz.
type Status struct {
	Slot        int
	Sessions    int
	Joining     int                // sessions that await their first assignment
	Running     []string           // raw partitions consumed, as topic/partition
	Waiting     []string           // pending or recovering
	Stuck       []BlockedPartition // those that await an overdue transaction or the recovery of others
	Blocked     []BlockedPartition // blocked partitions
	Strangers   []string           // raw partitions that members other than filters have, described
	Retrying    time.Duration      // how long PostgreSQL has been unavailable or denying access, or 0
	RetryingWhy string
	Denied      bool          // Retrying is caused by a missing privilege
	LastCommit  time.Time     // zero: none yet
	Failing     time.Duration // how long transactions have been failing, or 0
	FailingWhy  string
}

// BlockedPartition is a partition that is not consumed until the cause is fixed.
type BlockedPartition struct{ Partition, Reason, Why string }

// sessionState is written by a session and read by the watchdog and /readyz.
type sessionState struct {
	mu           sync.Mutex
	live         bool
	joined       bool      // an assignment has arrived, possibly empty
	turned       time.Time // start of the last loop iteration
	downSince    time.Time // start of the PostgreSQL outage
	downLogged   time.Time // when a missing privilege was last logged
	downWhy      string
	refusing     bool      // the cause is a missing privilege
	writeFailed  time.Time // last failure of the outage, other than a partition's start
	answeredAt   time.Time // first answer since the last failure
	failing      time.Time // when transactions began to fail
	failingWhy   string
	deniedLogged time.Time // when a missing ACL was last logged
	lastCommit   time.Time
	parts        []partState
}

type partState struct {
	name        string
	phase       phase
	reason, why string
}

func (st *sessionState) set(f func()) {
	st.mu.Lock()
	defer st.mu.Unlock()
	f()
}

func (st *sessionState) alive(yes bool) {
	st.set(func() { st.live, st.turned, st.joined, st.parts = yes, time.Now(), false, nil })
}
func (st *sessionState) moved() { st.set(func() { st.turned = time.Now() }) }
func (st *sessionState) committed() {
	st.set(func() {
		st.lastCommit, st.failing, st.failingWhy, st.deniedLogged = time.Now(), time.Time{}, "", time.Time{}
	})
}

func (st *sessionState) nothingInFlight() {
	st.set(func() { st.failing, st.failingWhy = time.Time{}, "" })
}

func (st *sessionState) notCommitting(why string) {
	st.set(func() {
		if st.failing.IsZero() {
			st.failing = time.Now()
		}
		st.failingWhy = why
	})
}

// levelOf returns the log level for err. A missing ACL is retried every few
// seconds but logged at WARN only once a minute.
func (st *sessionState) levelOf(err error) slog.Level {
	if !isDenied(err) {
		return slog.LevelWarn
	}
	st.notCommitting(err.Error())
	shouldLog := false
	st.set(func() {
		if shouldLog = time.Since(st.deniedLogged) >= time.Minute; shouldLog {
			st.deniedLogged = time.Now()
		}
	})
	if shouldLog {
		return slog.LevelWarn
	}
	return slog.LevelDebug
}

// quietFor is how long a session must go without failure before an outage ends that no
// registration has ended, because nothing was left to register.
const quietFor = 5 * time.Second

// ledgerAnswered records a successful request. It does not show that a failed write would
// now succeed: on a full disk, fencing tokens are written and new rows are not.
func (st *sessionState) ledgerAnswered() {
	st.set(func() {
		if !st.downSince.IsZero() && st.answeredAt.IsZero() {
			st.answeredAt = time.Now()
		}
	})
}

// endOutage ends a PostgreSQL outage that is over and returns its duration.
// proven means that the session no longer waits for any write.
func (st *sessionState) endOutage(proven bool) (after time.Duration, ended bool) {
	st.set(func() {
		if st.answeredAt.IsZero() {
			return
		}
		ended = proven || st.writeFailed.IsZero() || time.Since(st.answeredAt) >= quietFor
		if ended {
			after = time.Since(st.downSince)
			st.downSince, st.downLogged, st.answeredAt, st.writeFailed = time.Time{}, time.Time{}, time.Time{}, time.Time{}
			st.downWhy, st.refusing = "", false
		}
	})
	return after, ended
}

func (st *sessionState) lastFailedWrite() (at time.Time) {
	st.set(func() { at = st.writeFailed })
	return at
}

// ledgerUnavailable records a PostgreSQL failure.
func (st *sessionState) ledgerUnavailable(err error) {
	st.set(func() {
		if st.downSince.IsZero() {
			st.downSince = time.Now()
		}
		st.downWhy, st.refusing, st.answeredAt = err.Error(), false, time.Time{}
	})
}

// ledgerDenies records a missing privilege. It returns true once a minute.
func (st *sessionState) ledgerDenies(err error) (shouldLog bool) {
	st.ledgerUnavailable(err)
	st.set(func() {
		st.refusing = true
		if shouldLog = time.Since(st.downLogged) >= time.Minute; shouldLog {
			st.downLogged = time.Now()
		}
	})
	return shouldLog
}

// note publishes the state of the session's partitions.
func (st *sessionState) note(parts map[topicPartition]*part, joined bool) {
	ps := make([]partState, 0, len(parts))
	for _, p := range parts {
		ph, reason, why := p.seen()
		ps = append(ps, partState{fmt.Sprintf("%s/%d", p.topic, p.partition), ph, reason, why})
	}
	st.set(func() { st.parts, st.joined = ps, joined })
}

// stalled returns the time since the last loop iteration, or 0 during a PostgreSQL
// outage. franz-go has no max.poll.interval and would send heartbeats forever.
func (st *sessionState) stalled(now time.Time) time.Duration {
	st.mu.Lock()
	defer st.mu.Unlock()
	if !st.live || !st.downSince.IsZero() {
		return 0
	}
	return now.Sub(st.turned)
}

// Status returns the combined state of all sessions.
func (p *Processor) Status() Status {
	out := Status{Slot: int(p.slot.Load()), Strangers: p.m.lagCollector.group.strangers()}
	now := time.Now()
	for _, st := range p.states {
		st.addTo(&out, now)
	}
	slices.SortFunc(out.Running, comparePartitions)
	slices.SortFunc(out.Waiting, comparePartitions)
	byPartition := func(a, b BlockedPartition) int { return comparePartitions(a.Partition, b.Partition) }
	slices.SortFunc(out.Blocked, byPartition)
	slices.SortFunc(out.Stuck, byPartition)
	return out
}

func (st *sessionState) addTo(out *Status, now time.Time) {
	st.mu.Lock()
	defer st.mu.Unlock()
	if st.live {
		out.Sessions++
	}
	if !st.joined {
		out.Joining++
	}
	if !st.downSince.IsZero() && now.Sub(st.downSince) > out.Retrying {
		out.Retrying = now.Sub(st.downSince)
		out.RetryingWhy = st.downWhy
		out.Denied = st.refusing
	}
	if !st.failing.IsZero() && now.Sub(st.failing) > out.Failing {
		out.Failing, out.FailingWhy = now.Sub(st.failing), st.failingWhy
	}
	if st.lastCommit.After(out.LastCommit) {
		out.LastCommit = st.lastCommit
	}
	for _, p := range st.parts {
		switch p.phase {
		case running:
			out.Running = append(out.Running, p.name)
			if p.reason == waitsRecovery {
				out.Stuck = append(out.Stuck, BlockedPartition{p.name, p.reason, p.why})
			}
		case blocked:
			out.Blocked = append(out.Blocked, BlockedPartition{p.name, p.reason, p.why})
		case pending, recovering:
			out.Waiting = append(out.Waiting, p.name)
			if p.reason == waitsHanging {
				out.Stuck = append(out.Stuck, BlockedPartition{p.name, p.reason, p.why})
			}
		}
	}
}

// comparePartitions orders topic/partition by topic, then by number.
func comparePartitions(a, b string) int {
	i, j := strings.LastIndexByte(a, '/'), strings.LastIndexByte(b, '/')
	if c := strings.Compare(a[:max(i, 0)], b[:max(j, 0)]); c != 0 {
		return c
	}
	return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b))
}
