package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// EndHanging writes the missing markers for t.Decision (WriteTxnMarkers, KIP-664). It
// needs ALTER on the cluster. Repeating it is safe: a marker without an open transaction
// has no effect.
func EndHanging(ctx context.Context, o HangingOptions, t *Transaction) error {
	if t.Decision == Unknown {
		return fmt.Errorf("the outcome of transaction %s, producer %d, epoch %d is no longer in Kafka's transaction log: give it with --assume (see docs/operator/rare-cases.md#hanging)", t.ID, t.Producer, t.Epoch)
	}
	cl, err := kgo.NewClient(o.Client...)
	if err != nil {
		return fmt.Errorf("creating the Kafka client: %w", err)
	}
	defer cl.Close()
	req := kmsg.NewPtrWriteTxnMarkersRequest()
	for _, p := range t.Places {
		m := kmsg.NewWriteTxnMarkersRequestMarker()
		m.ProducerID, m.ProducerEpoch, m.Committed, m.CoordinatorEpoch = t.Producer, t.Epoch, t.Decision == Committed, p.coordinator
		topic := kmsg.NewWriteTxnMarkersRequestMarkerTopic()
		topic.Topic, topic.Partitions = p.Topic, []int32{p.Partition}
		m.Topics = append(m.Topics, topic)
		req.Markers = append(req.Markers, m)
	}
	// Markers are not written atomically. The next run finds any that failed.
	resp, err := req.RequestWith(ctx, cl)
	if err != nil {
		return fmt.Errorf("ending the transaction of %s: %w", t.ID, err)
	}
	var errs []error
	for _, m := range resp.Markers {
		for _, topic := range m.Topics {
			for _, p := range topic.Partitions {
				if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
					errs = append(errs, fmt.Errorf("ending the transaction of %s on %s/%d: %w", t.ID, topic.Topic, p.Partition, err))
				}
			}
		}
	}
	return errors.Join(errs...)
}
