package intake

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// window bounds the bytes in flight, and so the memory for parts. It fits Kafka's default
// max.message.bytes.
const window = 900 << 10

// What is written for a file. Each rejection by a broker moves it on by one.
const (
	asPlanned     = iota
	markedWhole   // to raw, for the filter to make it INVALID
	copyAndNotice // the file to dead-letter, and a notice to raw that opens the review item
	noticeOnly
)

// rejections is what the brokers' errors have shown. They reject a record batch, not a record.
type rejections struct {
	files map[string]rejection // by address

	// Until then, each request has the records of one file, and at most so many bytes.
	until  time.Time
	window int64
}

type rejection struct {
	step  int
	cause error
}

// writer produces the records of one transaction.
type writer struct {
	*session
	limit       int64
	pending     []*kgo.Record
	bytes       int64
	first, last *File // of pending
}

func (x *session) write(ctx context.Context, files []*File) error {
	w := &writer{session: x, limit: window}
	apart := time.Now().Before(x.rejections.until)
	if apart {
		w.limit = x.rejections.window
	}
	for _, f := range files {
		err := w.file(ctx, f)
		if err == nil && apart {
			err = w.flush(ctx)
		}
		if err != nil {
			return err
		}
	}
	return w.flush(ctx)
}

func (w *writer) file(ctx context.Context, f *File) error {
	r := w.rejections.files[f.origin]
	if r.step > asPlanned {
		f.refuse(split.CodeRejected)
	}
	switch r.step {
	case asPlanned, markedWhole:
		for rec := range f.Records() {
			if err := w.add(ctx, f, rec); err != nil {
				return err
			}
		}
		return nil
	case copyAndNotice:
		address, err := w.deadLetter(ctx, f)
		if err != nil {
			return err
		}
		return w.add(ctx, f, w.notice(f, r.cause, address))
	case noticeOnly:
		return w.add(ctx, f, w.notice(f, r.cause, ""))
	}
	delete(w.rejections.files, f.origin)
	return w.pause(ctx, f.in, r.cause)
}

func (w *writer) add(ctx context.Context, f *File, rec *kgo.Record) error {
	size := sizeOf(rec)
	if w.bytes+size > w.limit {
		if err := w.flush(ctx); err != nil {
			return err
		}
	}
	if len(w.pending) == 0 {
		w.first = f
	}
	w.pending, w.bytes, w.last = append(w.pending, rec), w.bytes+size, f
	return nil
}

func (w *writer) flush(ctx context.Context) error {
	w.watchdog.Reset(w.patience())
	results := w.gts.ProduceSync(ctx, w.pending...)
	for _, r := range results {
		tooLarge := errors.Is(r.Err, kerr.MessageTooLarge) || errors.Is(r.Err, kerr.RecordListTooLarge)
		if tooLarge || errors.Is(r.Err, kerr.InvalidTimestamp) || errors.Is(r.Err, kerr.InvalidRecord) {
			w.reject(r.Err, tooLarge)
			return errAgain
		}
	}
	if err := results.FirstErr(); err != nil {
		return fmt.Errorf("producing: %w", err)
	}
	clear(w.pending)
	w.pending, w.bytes = w.pending[:0], 0
	return nil
}

// reject blames a file if the pending records leave no doubt, and otherwise sends fewer at once.
func (w *writer) reject(cause error, tooLarge bool) {
	r := &w.rejections
	r.until, r.window = time.Now().Add(time.Minute), w.limit
	switch {
	case tooLarge && len(w.pending) > 1:
		r.window = w.bytes / 2
	case w.first == w.last:
		if r.files == nil || len(r.files) > maxPoll { // another process has finished them
			r.files = map[string]rejection{}
		}
		r.files[w.last.origin] = rejection{r.files[w.last.origin].step + 1, cause}
	}
}

// deadLetter writes a file that its raw topic does not take, and returns its new address.
func (w *writer) deadLetter(ctx context.Context, f *File) (string, error) {
	topic, others := f.route.DeadLetter(f.scope), append(f.route.Known(), f.route.Raw, f.in.Topic)
	l, err := w.writable(ctx, topic, others...)
	if errors.Is(err, errNoTopic) { // a tenant without its own, as in the filter
		topic = f.route.DeadLetter(topics.Scope{})
		l, err = w.writable(ctx, topic, others...)
	}
	var b *topics.Builder
	if err == nil {
		b, err = topics.NewBuilder(f.route, l, l.Name)
	}
	if err != nil {
		return "", w.pause(ctx, f.in, err)
	}
	id, _ := l.ID(f.in.Topic) // recovery ignores outputs of other topics than raw
	d := topics.Decision{
		Origin: ledger.Origin{Topic: id, Partition: f.in.Partition, Offset: f.in.Offset}, Reason: f.refusal, PayloadSHA256: sha256.Sum256(f.in.Value),
		InputKey: decode.InputKey(f.in),
	}
	if f.scope != (topics.Scope{}) {
		d.Scope = f.scope.String()
	}
	in := *f.in
	in.Partition, in.Timestamp = f.partition, time.Now()
	rec := b.DeadLetter(&in, &d)
	rec.Topic, rec.Partition = topic, rec.Partition%l.Count(topic)
	if err = w.add(ctx, f, rec); err == nil {
		err = w.flush(ctx)
	}
	return addressOf(rec), err
}

// notice stands for a file in the raw topic. It has only the file's scope and name, so that it always fits.
func (w *writer) notice(f *File, cause error, copied string) *kgo.Record {
	const longest = 256
	headers := f.headers(nil)
	name := w.Planner.Input.Name(topics.HeaderScope)
	if scope, found := topics.Last(f.in.Headers, name); found {
		headers = slices.Insert(headers, 0, kgo.RecordHeader{Key: name, Value: scope[:min(len(scope), longest)]})
	}
	if file, _ := url.PathUnescape(decode.SourceName(w.Planner.Input, f.in.Headers)); file != "" {
		headers = append(headers, header(topics.HeaderFileName, file))
	}
	where := "The dead-letter topic refused it too, so it is only in the intake topic."
	if copied != "" {
		headers, where = append(headers, header(split.HeaderCopy, copied)), "The whole file is at "+copied+"."
	}
	text := fmt.Appendf(nil, "%s refused the file %s of %d bytes: %s. %s", f.route.Raw, f.origin, len(f.in.Value), strings.TrimSuffix(cause.Error(), "."), where)
	rec := f.record(text, headers)
	rec.Key, rec.Timestamp = rec.Key[:min(len(rec.Key), longest)], time.Now()
	return rec
}
