package processor

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/fetchbudget"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// fetched is the result of one poll.
type fetched struct {
	runs    []fetchedRun
	records int
	bytes   int64
	backlog bool // the broker had more records than the last response returned
	errs    []kgo.FetchError
	closed  bool
}

func (f *fetched) add(run fetchedRun) {
	f.runs = append(f.runs, run)
	f.records, f.bytes, f.backlog = f.records+len(run.records), f.bytes+run.bytes, f.backlog || run.backlog()
}

// fetchedRun holds consecutive records of one partition.
type fetchedRun struct {
	topicPartition
	topicID ledger.TopicID
	logEnd  int64 // last stable offset
	records []*kgo.Record
	bytes   int64
}

func recordsSize(records []*kgo.Record) (bytes int64) {
	for _, r := range records {
		bytes += topics.RecordSize(r)
	}
	return bytes
}

// backlog reports whether the partition has more records.
func (r *fetchedRun) backlog() bool {
	return len(r.records) > 0 && r.records[len(r.records)-1].Offset+1 < r.logEnd
}

// refetchTime returns how long to wait for one more fetch. A response that the
// client had buffered dates from the start of the previous batch; without another
// one, whatever arrived since would wait for a whole further transaction. The fetch
// competes with the commit's markers at the broker, so it gets as long as the commit
// took. The time that the poll was blocked counts: the response is that much newer.
func refetchTime(commit, blocked time.Duration) time.Duration {
	return max(0, commit-blocked)
}

// fillTime returns how long a batch may wait for more records after its first.
// Without a backlog the time since the previous batch counts as waiting: that bounds
// the rate of transactions, yet does not delay a record after a pause.
func fillTime(batchWait, sincePrevious, refetch time.Duration, backlog bool) time.Duration {
	if backlog {
		return batchWait
	}
	return min(batchWait, max(refetch, batchWait-sincePrevious))
}

// After a batch of so many records, more have almost surely come since a buffered response. The
// next fetch is then worth waiting for, even if the broker is slow.
const steadyRecords = 4

// poll waits up to idle for the first record, then up to batchWait to reach
// maxRecords or maxBytes.
func (c *client) poll(ctx context.Context, maxRecords int, maxBytes int64, idle, batchWait time.Duration) *fetched {
	f := &fetched{}
	if c.quiet {
		// Each poll starts a fetch, and the broker answers it at the next record. Sleeping
		// through the wait saves most of them.
		select {
		case <-ctx.Done():
		case <-time.After(batchWait - time.Since(c.polled)):
		}
	}
	began := time.Now()
	owed := c.pollOnce(ctx, f, maxRecords, idle) // each of these brokers is asked again
	if f.records == 0 {
		return f
	}
	first := time.Now()
	patience := c.commitTime
	if c.quiet && c.lastRecords >= steadyRecords {
		patience = batchWait
	}
	refetch := refetchTime(patience, first.Sub(began))
	for f.records < maxRecords && f.bytes < maxBytes && !f.closed && ctx.Err() == nil {
		left := fillTime(batchWait, first.Sub(c.polled), refetch, f.backlog) - time.Since(first)
		if left <= 0 {
			break
		}
		if owed -= c.pollOnce(ctx, f, maxRecords-f.records, left); owed <= 0 {
			refetch = 0
		}
	}
	c.notePoll(f, !f.backlog && f.records < maxRecords/4 && f.bytes < maxBytes/4)
	return f
}

func (c *client) notePoll(f *fetched, quiet bool) {
	c.polled, c.lastRecords, c.behind, c.quiet = time.Now(), f.records, f.backlog, quiet
}

// pollOnce adds the buffered responses to f, and returns their number.
func (c *client) pollOnce(ctx context.Context, f *fetched, maxRecords int, wait time.Duration) int {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	fs := fetchbudget.Poll(ctx, c.gts, maxRecords)
	f.closed = fs.IsClientClosed()
	for _, e := range fs.Errors() {
		if !errors.Is(e.Err, context.DeadlineExceeded) && !errors.Is(e.Err, context.Canceled) {
			f.errs = append(f.errs, e)
		}
	}
	f.backlog = f.backlog && fs.NumRecords() == 0 // a poll that timed out says nothing about it
	fs.EachTopic(func(t kgo.FetchTopic) {
		t.EachPartition(func(p kgo.FetchPartition) {
			f.add(fetchedRun{topicPartition{t.Topic, p.Partition}, ledger.TopicID(t.TopicID), p.LastStableOffset, p.Records, recordsSize(p.Records)})
		})
	})
	if fs.NumRecords() == 0 {
		return 0
	}
	return len(fs)
}
