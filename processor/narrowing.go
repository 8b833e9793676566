package processor

import (
	"maps"
	"time"

	"dedupledger/ledger"
)

// narrowing bisects a batch to find the record that made a broker reject it. The records are
// fetched again and committed in order, in smaller transactions, until the failed range is done.
//
// Each partition has its own limit, which only falls until its range is done. So the search
// advances in whatever order the partitions are fetched, and slows no other partition down.
type narrowing struct {
	suspects map[topicPartition]suspect
	// rejectedAt is when a broker last rejected a batch; zero once caught up.
	rejectedAt time.Time
	// paces narrow batches for another reason; see timeout.go.
	paces paces
}

// suspect is a partition that had records in a rejected batch.
type suspect struct {
	end   ledger.Position // of those records
	limit int             // records of a batch that has any of them
}

// failed halves the batches of the partitions in a rejected one.
func (n *narrowing) failed(b *batch) {
	if n.suspects == nil {
		n.suspects = map[topicPartition]suspect{}
	}
	for p, end := range b.ends() {
		n.suspects[p.topicPartition] = suspect{end, max(1, len(b.items)/2)}
	}
	n.rejectedAt = time.Now()
}

// choose returns the size of the next batch, and leaves in buffered only the partitions that it
// may take from: the suspects with the lowest limit. It returns 0 if no suspect has records.
func (n *narrowing) choose(buffered map[topicPartition]int) (limit int) {
	for w, s := range n.suspects {
		if buffered[w] > 0 && (limit == 0 || s.limit < limit) {
			limit = s.limit
		}
	}
	if limit > 0 {
		maps.DeleteFunc(buffered, func(w topicPartition, _ int) bool { return n.suspects[w].limit != limit })
	}
	return limit
}

// committed restores the full batch size of the partitions whose failed range is committed.
func (n *narrowing) committed(b *batch) {
	if n.rejectedAt.IsZero() {
		return
	}
	caughtUp := true
	for p, end := range b.ends() {
		caughtUp = caughtUp && end.Offset+1 >= p.logEnd // a transaction marker may follow
		if !end.Less(n.suspects[p.topicPartition].end) {
			n.forget(p)
		}
	}
	if caughtUp && len(n.suspects) == 0 {
		n.rejectedAt = time.Time{}
	}
}

// forget removes a partition from the search.
func (n *narrowing) forget(p *part) { delete(n.suspects, p.topicPartition) }
