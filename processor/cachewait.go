package processor

import (
	"maps"
	"slices"
	"time"

	"dedupledger/ledger"
)

const (
	// recoveryPatience is how long a partition waits for another's recovery that makes
	// no progress. It leaves time to replace a dead group member.
	recoveryPatience = time.Minute
	recoveryRecheck  = 500 * time.Millisecond
)

func partitionOfOrigin(o ledger.Origin) ledger.Partition {
	return ledger.Partition{Topic: o.Topic, Partition: o.Partition}
}

// decided returns a partition's decided offset, or zero if it has no row.
func (all positions) decided(id ledger.Partition) ledger.Position {
	if row := all[id]; row != nil {
		return row.D
	}
	return ledger.Position{}
}

// lack reports whether a record is beyond its partition's decided offset and may still
// be recovered.
func (all positions) lack(o ledger.Origin) bool {
	row := all[partitionOfOrigin(o)]
	return row == nil || !row.Retired && !o.At().Less(row.D)
}

// stalls tracks the progress of awaited partitions. An entry outlives its timeout, so
// a partition that nobody recovers delays a session once, not once per batch.
type stalls map[ledger.Partition]stall

type stall struct {
	decided ledger.Position
	since   time.Time
}

// timedOut starts or checks the timer of the origin's partition.
func (s *stalls) timedOut(all positions, o ledger.Origin, now time.Time) bool {
	id := partitionOfOrigin(o)
	if st, ok := (*s)[id]; ok {
		return now.Sub(st.since) >= recoveryPatience
	}
	if *s == nil {
		*s = stalls{}
	}
	(*s)[id] = stall{all.decided(id), now}
	return false
}

// forgetMoved resets the timers of partitions that have made progress.
func (s *stalls) forgetMoved(all positions) {
	maps.DeleteFunc(*s, func(id ledger.Partition, st stall) bool { return all.decided(id) != st.decided })
}

// awaitsRecovery reports whether p must keep waiting for lost records of other
// partitions.
func (s *session) awaitsRecovery(p *part, all positions, now time.Time) bool {
	gaveUp := 0
	p.awaits = slices.DeleteFunc(p.awaits, func(o ledger.Origin) bool {
		if all.lack(o) && s.stalls.timedOut(all, o, now) {
			gaveUp++
			return true
		}
		return !all.lack(o)
	})
	if gaveUp > 0 {
		s.log.Error("lost records were not recovered in time; their resends will be NEW", "topic", p.topic, "partition", p.partition, "records", gaveUp)
	}
	return len(p.awaits) > 0
}

// mustRecover reports whether p's own row has lost commits. Its recovery does not
// wait, or two partitions could wait for each other.
func mustRecover(g groupOffset, p *part) bool {
	return p.row == nil || p.row.Seq < p.seq || decideStart(g, p.row).kind == startRecover
}
