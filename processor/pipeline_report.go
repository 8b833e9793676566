package processor

import (
	"context"
	"iter"
	"log/slog"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// BatchReport describes a batch that has just ended.
type BatchReport struct {
	Session    int
	Polled     time.Time
	Registered time.Time // zero if the batch was not registered
	Committed  bool      // false if it was abandoned or the commit's outcome is unknown
	// Records yields the raw records, with verdicts that hold only if Committed. It is
	// valid until Config.OnBatch returns.
	Records iter.Seq2[*kgo.Record, ledger.Verdict]
}

// report passes an ended batch to Config.OnBatch.
func (pl *pipeline) report(b *batch) {
	if pl.cfg.OnBatch == nil {
		return
	}
	pl.cfg.OnBatch(BatchReport{
		Session: pl.index, Polled: b.polled, Registered: b.registered, Committed: b.confirmed,
		Records: func(yield func(*kgo.Record, ledger.Verdict) bool) {
			for i := range b.items {
				if !yield(b.items[i].rec, b.items[i].verdict) {
					return
				}
			}
		},
	})
}

const (
	traceHeader = "traceparent" // W3C Trace Context; forwarded like any other header
	longTrace   = 128           // a later version of it may be longer than 55
)

// logTraces logs, at DEBUG, the address and verdict of each record that has a
// trace context.
func (pl *pipeline) logTraces(b *batch) {
	if !pl.log.Enabled(context.Background(), slog.LevelDebug) {
		return
	}
	for i := range b.items {
		it := &b.items[i]
		value, _ := topics.Last(it.rec.Headers, traceHeader)
		if trace := traceOf(value); trace != "" {
			pl.log.Debug("record committed", "traceparent", trace, "place", addressOf(it), "status", it.verdict.String(), "reason", it.reason)
		}
	}
}

// traceOf returns the header if it is a well-formed traceparent. Arbitrary
// producer text must stay out of the log.
func traceOf(value []byte) string {
	text := string(value[:min(len(value), longTrace+1)])
	parts := strings.Split(text, "-")
	if len(text) > longTrace || len(parts) < 4 || len(parts[0]) != 2 || len(parts[1]) != 32 || len(parts[2]) != 16 || len(parts[3]) != 2 ||
		strings.Trim(text, "0123456789abcdef-") != "" {
		return ""
	}
	return text
}

// noteInvalid counts a committed batch, and logs the topics on which nothing passes.
func (pl *pipeline) noteInvalid(b *batch) {
	for _, run := range runs(b.items) {
		topic := run[0].part.topic
		if reason := pl.m.invalidTopics.add(topic, run, b.committed); reason != "" {
			pl.log.Warn("nearly all records of a topic are INVALID", "topic", topic, "reason", reason, "fix", pl.m.invalidTopics.fix(reason))
		}
	}
}
