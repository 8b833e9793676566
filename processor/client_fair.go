package processor

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"
)

// A fetch response has thousands of records of each partition with a backlog, and the client
// fetches again only once all are polled. So the session polls whole responses, buffers them, and
// gives each partition an equal share of a batch. Live records then overtake a backlog.
const (
	// A partition with more than its share is paused while this many records are buffered (see
	// batchLimits.weight). Once resumed, it waits for the pending fetch of the other partitions,
	// and the buffer must last that long.
	fullBuffer = 8000

	fairWait = 3 * time.Millisecond // for a response, if the batch need not wait to fill
)

// buffer holds polled records that no batch has taken. Like the client's own buffer, it loses a
// partition's records when the session pauses or seeks it.
type buffer struct {
	runs   []fetchedRun     // in fetch order
	paused []topicPartition // by throttle
}

// add appends runs, and gives the older ones of their partitions the new log end.
func (q *buffer) add(runs []fetchedRun) {
	ends := make(map[topicPartition]int64, len(runs))
	for _, r := range runs {
		ends[r.topicPartition] = r.logEnd
	}
	for i := range q.runs {
		q.runs[i].logEnd = max(q.runs[i].logEnd, ends[q.runs[i].topicPartition])
	}
	q.runs = append(q.runs, runs...)
}

// drop forgets a partition, and leaves it to the caller to resume it.
func (q *buffer) drop(w topicPartition) {
	q.runs = slices.DeleteFunc(q.runs, func(r fetchedRun) bool { return r.topicPartition == w })
	q.paused = slices.DeleteFunc(q.paused, func(p topicPartition) bool { return p == w })
}

// size returns the weight per partition, and the totals.
func (q *buffer) size(limits batchLimits) (weights map[topicPartition]int, weight int, bytes int64) {
	weights = map[topicPartition]int{}
	for _, r := range q.runs {
		weights[r.topicPartition] += limits.weight(r)
		weight, bytes = weight+limits.weight(r), bytes+r.bytes
	}
	return weights, weight, bytes
}

// take moves each partition's share to f. A share is never too small for one record.
func (q *buffer) take(f *fetched, limits batchLimits, narrow *narrowing) {
	weights, _, _ := q.size(limits)
	if n := narrow.choose(weights); n > 0 {
		limits = batchLimits{total: n, each: n}
	}
	each, left, taken := limits.share(weights), limits.total, map[topicPartition]int{}
	var rest []fetchedRun
	for _, run := range q.runs {
		w, n := run.topicPartition, len(run.records)
		if room := min(narrow.paces.limit(w, each)-taken[w], left); room <= 0 || weights[w] == 0 {
			n = 0
		} else if weight := limits.weight(run); weight > room {
			n = max(1, n*room/weight)
		}
		head, tail := run.split(n)
		taken[w], left = taken[w]+limits.weight(head), left-limits.weight(head)
		if len(tail.records) > 0 {
			rest, taken[w] = append(rest, tail), each // no later run may pass it
		}
		if n > 0 || len(tail.records) == 0 {
			f.add(head)
		}
	}
	// A scope's records usually have one partition number, in all topics. Side by side, they can form a strand.
	slices.SortStableFunc(f.runs, func(a, b fetchedRun) int { return cmp.Compare(a.partition, b.partition) })
	q.runs = rest
	f.backlog = f.backlog || len(rest) > 0
}

// split divides a run after n records.
func (r fetchedRun) split(n int) (head, tail fetchedRun) {
	head, tail = r, r
	head.records, tail.records = r.records[:n], r.records[n:]
	head.bytes = recordsSize(head.records)
	tail.bytes -= head.bytes
	return head, tail
}

// weight is how many records a run counts as.
func (s batchLimits) weight(r fetchedRun) int {
	if s.recordBytes == 0 {
		return len(r.records)
	}
	return max(len(r.records), int(r.bytes/s.recordBytes))
}

// share returns the weight that each partition may have. What the lighter ones leave goes to
// the others.
func (s batchLimits) share(weights map[topicPartition]int) int {
	left := s.total
	for i, n := range slices.Sorted(maps.Values(weights)) {
		if equal := left / (len(weights) - i); n > equal {
			return min(s.each, max(1, equal))
		}
		left -= n
	}
	return s.each
}

// pollFairly is poll for a backlog, and for the search for a rejected record.
func (c *client) pollFairly(ctx context.Context, limits batchLimits, narrow *narrowing, maxBytes int64, idle, batchWait time.Duration) *fetched {
	f, until := &fetched{}, time.Now().Add(batchWait)
	for polls := 0; !f.closed; polls++ {
		_, weight, bytes := c.buffer.size(limits)
		wait, filling := fairWait, weight < limits.total && time.Now().Before(until)
		outOfMemory := bytes >= c.budget.Share()
		enoughBytes := polls > 0 && bytes >= maxBytes
		// The first response may date from the previous batch, so even a full buffer waits for another.
		doneWaiting := polls > 1 && !filling
		if outOfMemory || enoughBytes || doneWaiting {
			break
		}
		if weight == 0 {
			wait = idle
		} else if filling {
			wait = time.Until(until)
		}
		var more fetched
		responses := c.pollOnce(ctx, &more, -1, wait)
		f.errs, f.closed = append(f.errs, more.errs...), more.closed
		c.buffer.add(more.runs)
		c.throttle(limits)
		if responses == 0 {
			break
		}
	}
	c.buffer.take(f, limits, narrow)
	c.throttle(limits)
	c.notePoll(f, false)
	return f
}

// throttle pauses the partitions with more than their share while the buffer is full, and
// resumes the others.
func (c *client) throttle(limits batchLimits) {
	weights, weight, bytes := c.buffer.size(limits)
	var full []topicPartition
	if weight >= fullBuffer || bytes >= c.budget.Share()/inFlight {
		each := limits.share(weights)
		for w, n := range weights {
			stillDraining := n > 0 && slices.Contains(c.buffer.paused, w)
			if n > each || stillDraining {
				full = append(full, w)
			}
		}
	}
	if len(full) > 0 {
		c.gts.Client().PauseFetchPartitions(byTopic(full))
	}
	if free := slices.DeleteFunc(c.buffer.paused, func(w topicPartition) bool { return slices.Contains(full, w) }); len(free) > 0 {
		c.gts.Client().ResumeFetchPartitions(byTopic(free))
	}
	c.buffer.paused = full
}

func byTopic(all []topicPartition) map[string][]int32 {
	m := map[string][]int32{}
	for _, w := range all {
		m[w.topic] = append(m[w.topic], w.partition)
	}
	return m
}
