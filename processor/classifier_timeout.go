package processor

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"dedupledger/ledger"
)

// A statement that exceeds postgres.statement_timeout would do so again, and its batch holds back
// every partition of the session. So the batch is dropped, and the chunk's partitions are paced:
// each gives a batch only a few records, in a statement of its own. The number grows while those
// statements are quick, so a partition that was not the cause is soon back to full size.

const (
	firstPace = 8 // records

	// Multiples of the time that the failed statement took.
	paceLasts    = 20 // a pace also ends if other delays keep it from growing
	timeoutPause = 4  // each retry of a single record stops the session for another timeout

	shownScopes = 5
)

// blockedTimeout is the reason of a partition whose next record alone exceeds the timeout.
const blockedTimeout = "timeout"

// errTimedOut means that a batch must be fetched again in smaller parts.
var errTimedOut = errors.New("a registration timed out")

// pace limits a partition's records in a batch.
type pace struct {
	records int
	timeout time.Duration
	until   time.Time
}

// paces holds the partitions that had records in a statement that timed out.
type paces map[topicPartition]pace

// limit returns the partition's share of a batch, which is n unless it is paced.
func (ps paces) limit(w topicPartition, n int) int {
	if p, paced := ps[w]; paced {
		return min(n, p.records)
	}
	return n
}

// active forgets the paces that have ended, and reports whether any is left.
func (ps paces) active() bool {
	maps.DeleteFunc(ps, func(_ topicPartition, p pace) bool { return time.Now().After(p.until) })
	return len(ps) > 0
}

// chunk returns how many of items one statement takes, so that a paced partition shares none.
func (ps paces) chunk(items []item) int {
	if len(ps) == 0 {
		return len(items)
	}
	_, firstIsPaced := ps[items[0].part.topicPartition]
	for from, run := range runs(items) {
		_, paced := ps[run[0].part.topicPartition]
		needsOwnStatement := paced || firstIsPaced
		if from > 0 && needsOwnStatement {
			return from
		}
	}
	return len(items)
}

// registered raises a pace after a quick statement of n records. Statements then stay below a
// quarter of the timeout.
func (ps paces) registered(w topicPartition, n int, took time.Duration) {
	p, paced := ps[w]
	switch {
	case !paced:
		return
	case took < p.timeout/64:
		p.records = max(p.records, 8*n)
	case took < p.timeout/8:
		p.records = max(p.records, 2*n)
	}
	if ps[w] = p; p.records >= longChunk {
		delete(ps, w)
	}
}

// timedOut paces the partitions of a chunk that PostgreSQL cancelled after took. A single record
// cannot be split, and blocks its partition.
func (cl *classifier) timedOut(c *ledger.Chunk, items []item, took time.Duration) error {
	if cl.narrow.paces == nil {
		cl.narrow.paces = paces{}
	}
	for _, run := range runs(items) {
		records := min(firstPace, max(1, len(items)/firstPace))
		cl.narrow.paces[run[0].part.topicPartition] = pace{records, took, time.Now().Add(paceLasts * took)}
	}
	if it := &items[0]; len(items) == 1 {
		cl.assigned.block(it.part, blockedTimeout, fmt.Sprintf("PostgreSQL cannot register the record at offset %d within postgres.statement_timeout: "+
			"find what makes the statement slow, or raise the timeout", it.rec.Offset))
		it.part.dueIn(timeoutPause * took)
		cl.kafka.pause([]*part{it.part})
		return errTimedOut
	}
	scopes := ledgerScopes(c)
	slices.Sort(scopes)
	cl.log.Warn("a registration exceeded postgres.statement_timeout; PostgreSQL is up, and the records are retried in smaller statements",
		"after", took.Round(time.Millisecond).String(), "records", len(items), "place", addressOf(&items[0]),
		"scopes", scopes[:min(len(scopes), shownScopes)])
	return errTimedOut
}
