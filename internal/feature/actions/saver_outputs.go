package actions

import (
	"context"
	"errors"

	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// lastOutputs remembers where the last item of each raw partition had its output. The next one usually follows
// closely, while a search by its timestamp reads through all outputs of a burst.
type lastOutputs map[outputSource]topics.RecordAddress

type outputSource struct {
	topic     ledger.TopicID
	partition int32
	verdict   ledger.Verdict
}

// find is FindPayload for an arrival's own output. ctx must keep batches, where the search looks first.
func (l lastOutputs) find(ctx context.Context, reader *records.Reader, sum [32]byte, a *records.Arrival) (*records.Record, error) {
	source := outputSource{a.Origin.Topic, a.Origin.Partition, a.Verdict}
	if last, known := l[source]; known {
		keepBatchAfter(ctx, reader, last)
	}

	rec, err := reader.FindPayload(ctx, sum, []records.Arrival{*a})
	if err == nil {
		l[source] = addressOf(rec.Record)
	}
	return rec, err
}

// keepBatchAfter ignores failures, because the search does not depend on it.
func keepBatchAfter(ctx context.Context, reader *records.Reader, at topics.RecordAddress) {
	at.Offset++
	_, err := reader.Read(ctx, at)
	if absent, is := errors.AsType[*records.AbsentError](err); is && absent.Why == records.Marker {
		at.Offset++
		_, _ = reader.Read(ctx, at)
	}
}
