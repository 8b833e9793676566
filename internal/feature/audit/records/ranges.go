package records

import (
	"context"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/acl"
	"dedupledger/internal/core/kafkarange"
)

// CommittedRanges returns the offsets of a topic's committed records, after checking that who
// may read them. The error is an UnknownTopicError if the topic is missing.
func CommittedRanges(ctx context.Context, adm *kadm.Client, who acl.Principal, topic string) ([]kafkarange.Range, error) {
	o := TailOptions{Topics: []string{topic}, Who: who}
	spans, err := o.committedSpans(ctx, adm)
	var ranges []kafkarange.Range
	for p, s := range spans {
		ranges = append(ranges, kafkarange.Range{Topic: topic, Partition: p.partition, From: s.start, To: s.end})
	}
	return ranges, err
}
