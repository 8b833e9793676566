package inbox

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/library"
)

const (
	headerID       = "dedup-id"
	headerConsumer = "dedup-inbox-consumer"
	headerOrigin   = "dedup-inbox-origin"
	headerCode     = "dedup-inbox-code"
	headerAttempts = "dedup-inbox-attempts"
	headerTime     = "dedup-inbox-timestamp"
)

// header returns the last value of a header, or "".
func header(r *kgo.Record, name string) string {
	for _, h := range slices.Backward(r.Headers) {
		if h.Key == name {
			return string(h.Value)
		}
	}
	return ""
}

func origin(r *kgo.Record) string { return fmt.Sprintf("%s/%d/%d", r.Topic, r.Partition, r.Offset) }

// deadLetter copies a record to the dead-letter topic. The copy gets the current time, so
// that it has the topic's full retention.
func (r *Runner) deadLetter(ctx context.Context, cl *kgo.Client, record *kgo.Record, code string, attempts int) error {
	letter := &kgo.Record{Topic: r.config.DeadLetterTopic, Key: record.Key, Value: record.Value}
	letter.Headers = slices.Concat(record.Headers, []kgo.RecordHeader{
		{Key: headerConsumer, Value: []byte(r.config.Consumer)},
		{Key: headerOrigin, Value: []byte(origin(record))},
		{Key: headerTime, Value: strconv.AppendInt(nil, record.Timestamp.UnixMilli(), 10)},
		{Key: headerCode, Value: []byte(code)},
		{Key: headerAttempts, Value: []byte(strconv.Itoa(attempts))},
	})
	r.producing.Lock()
	defer r.producing.Unlock()
	if err := library.Produce(ctx, cl, letter); err != nil {
		return fmt.Errorf("inbox: writing %s to %s: %w", origin(record), r.config.DeadLetterTopic, err)
	}
	r.metrics.count(resultDead)
	r.config.Logger.Warn("inbox wrote a dead letter", "origin", origin(record), "code", code)
	return nil
}

// original restores the record that a dead letter was made from.
func original(letter *kgo.Record) *kgo.Record {
	r := *letter
	address := strings.ReplaceAll(header(letter, headerOrigin), "/", " ")
	_, _ = fmt.Sscan(address, &r.Topic, &r.Partition, &r.Offset) // without one, the letter's own address serves
	if ms, err := strconv.ParseInt(header(letter, headerTime), 10, 64); err == nil {
		r.Timestamp = time.UnixMilli(ms)
	}
	r.Headers = slices.DeleteFunc(slices.Clone(r.Headers), func(h kgo.RecordHeader) bool { return strings.HasPrefix(h.Key, "dedup-inbox-") })
	return &r
}
