package send

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/review"
	"dedupledger/internal/program/command/files"
	"dedupledger/topics"
)

var errTooLargeForTopic = errors.New("larger than max.message.bytes")

// giveUp sets aside a file that could not be sent. It first writes a notice, which opens a review
// item, so a crash can repeat that item but not lose it.
func (w *Watcher) giveUp(ctx context.Context, file files.Version, cause error) error {
	code := topics.CodeFileUnreadable
	if errors.Is(cause, files.ErrTooLarge) || errors.Is(cause, errTooLargeForTopic) {
		code = topics.CodeFileTooLarge
	}
	headers := append(w.headersOf(files.Source{File: w.claimed + file.Name}),
		kgo.RecordHeader{Key: topics.HeaderUnsent, Value: []byte(code)},
		kgo.RecordHeader{Key: w.input.Name(topics.HeaderSourceService), Value: fmt.Appendf(nil, review.UnsentSource, file.Size)})

	ctx, cancel := context.WithTimeout(ctx, produceTimeout)
	defer cancel()
	notice := &kgo.Record{Topic: w.topic, Key: w.key, Value: []byte{}, Headers: headers}
	if err := w.client.ProduceSync(ctx, notice).FirstErr(); err != nil {
		return fmt.Errorf("reporting that %s cannot be sent: %w", file.Name, err)
	}
	return w.SetAside(file.Name, cause.Error())
}
