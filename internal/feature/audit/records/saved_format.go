package records

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/core/installation"
	"dedupledger/internal/core/state"
	"dedupledger/topics"
)

const (
	labelHeader = "dedup-saved"
	partBytes   = 256 << 10 // so a record of any size fits a topic with Kafka's default limit

	// SavedBatchBytes limits a batch of the items topic.
	SavedBatchBytes = 2 * partBytes
)

// Label is the header of a record in the items topic. The values of a saved record's parts add up to that
// record in Kafka's own encoding, with its key and headers.
type Label struct {
	installation.Signature
	state.SavedPart
}

// LabelOf returns nil for a tombstone or a foreign record.
func LabelOf(rec *kgo.Record) *Label {
	header, _ := topics.Last(rec.Headers, labelHeader)
	var l Label
	if json.Unmarshal(header, &l) != nil {
		return nil
	}
	return &l
}

// Split returns the records for the items topic that save rec. The label has the signature, item, tenant and role.
// A key always has the same value, so saving a record twice is harmless.
func Split(rec *Record, l Label) ([]*kgo.Record, error) {
	encoded := kmsg.Record{Key: rec.Key, Value: rec.Value}
	for _, h := range rec.Headers {
		encoded.Headers = append(encoded.Headers, kmsg.Header(h))
	}
	values := slices.Collect(slices.Chunk(encoded.AppendTo(nil), partBytes))

	sum := sha256.Sum256(rec.Value)
	l.SHA256 = hex.EncodeToString(sum[:])
	l.Source = state.Address{Topic: rec.name(), Partition: rec.Partition, Offset: rec.Offset}
	l.SourceTopicID = uuid.UUID(rec.TopicID)
	l.Epoch = rec.LeaderEpoch
	l.Millis = rec.Timestamp.UnixMilli()
	l.Parts = len(values)

	parts := make([]*kgo.Record, len(values))
	for i, value := range values {
		l.Part = i
		header, err := json.Marshal(l)
		if err != nil {
			return nil, fmt.Errorf("encoding a saved record's label: %w", err)
		}
		key := fmt.Appendf(nil, "%s/%s/%d/%d/%s/%d/%d/%d",
			l.Group, l.Item.TopicID, l.Item.Partition, l.Item.Offset, l.SourceTopicID, rec.Partition, rec.Offset, i)
		parts[i] = &kgo.Record{Key: key, Value: value, Headers: []kgo.RecordHeader{{Key: labelHeader, Value: header}}}
	}
	return parts, nil
}

// joined decodes the values of all parts.
func joined(whole []byte) (*kgo.Record, error) {
	var encoded kmsg.Record
	if err := encoded.ReadFrom(whole); err != nil {
		return nil, err
	}
	rec := &kgo.Record{Key: encoded.Key, Value: encoded.Value}
	for _, h := range encoded.Headers {
		rec.Headers = append(rec.Headers, kgo.RecordHeader(h))
	}
	return rec, nil
}
