package inbox

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/inbox/marks"
	"dedupledger/internal/base/library"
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

// classify returns the code of a failure's dead letter.
func classify(err error) (code string, permanent bool) {
	if errors.Is(err, marks.ErrConnectionLost) {
		return "connection.lost", false
	}
	if e, ok := errors.AsType[*HandlerError](err); ok {
		return library.Code(e.Code, "handler.failed"), e.Permanent
	}
	switch {
	case errors.As(err, new(*PanicError)):
		return "handler.panic", false
	case errors.Is(err, ErrNoID):
		return "id.missing", true
	case errors.Is(err, ErrMalformedID):
		return "id.malformed", true
	case errors.Is(err, context.DeadlineExceeded):
		return "handler.timeout", false
	}
	return "handler.failed", false
}

// deadLetter copies a record to the dead-letter topic. The copy gets the current time, so
// that it has the topic's full retention.
func (w *workers) deadLetter(ctx context.Context, record *kgo.Record, code string, attempts int) error {
	letter := &kgo.Record{Topic: w.config.DeadLetterTopic, Key: record.Key, Value: record.Value}
	letter.Headers = slices.Concat(record.Headers, []kgo.RecordHeader{
		{Key: headerConsumer, Value: []byte(w.config.Consumer)},
		{Key: headerOrigin, Value: []byte(origin(record))},
		{Key: headerTime, Value: strconv.AppendInt(nil, record.Timestamp.UnixMilli(), 10)},
		{Key: headerCode, Value: []byte(code)},
		{Key: headerAttempts, Value: []byte(strconv.Itoa(attempts))},
	})
	if err := w.produce(ctx, letter); err != nil {
		return fmt.Errorf("inbox: writing %s to %s: %w", origin(record), w.config.DeadLetterTopic, err)
	}
	w.metrics.count(resultDead)
	w.config.Logger.Warn("inbox wrote a dead letter", "origin", origin(record), "code", code)
	return nil
}

// produce waits for a topic that is being recreated. That takes a new client: purging the
// topic from this one would restart its sequence numbers, and if the error was only stale
// metadata, the broker could then drop the letter as a duplicate.
func (w *workers) produce(ctx context.Context, letter *kgo.Record) (err error) {
	w.producing.Lock()
	defer w.producing.Unlock()
	for tries := 1; ; tries++ {
		if w.producer == nil {
			if w.producer, err = w.newIdleClient(); err != nil {
				return err
			}
		}
		err = library.Produce(ctx, w.producer, new(*letter))
		if !errors.Is(err, kerr.UnknownTopicID) && !errors.Is(err, kerr.UnknownTopicOrPartition) {
			return err
		}
		w.config.Logger.Error("inbox dead-letter topic was deleted; retrying", "topic", letter.Topic)
		w.close()
		if err := sleep(ctx, library.Backoff(tries, w.config.MinBackoff, w.config.MaxBackoff)); err != nil {
			return err
		}
	}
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
