package processor

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// onOffsetsFetched notes the assigned partitions whose offsets the client could not fetch.
func (c *client) onOffsetsFetched(_ context.Context, _ *kgo.Client, resp *kmsg.OffsetFetchResponse) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			w := topicPartition{t.Topic, p.Partition}
			if c.dropped[w] = kerr.ErrorForCode(p.ErrorCode); p.ErrorCode == 0 {
				delete(c.dropped, w)
			}
		}
	}
	return nil
}

// checkDropped returns an error if the session needs a new client. franz-go reports a failed
// offset fetch as one fetch error and then never fetches that partition, even after a seek.
// The rebuild waits until the partition can start, so that a lasting cause stops no other.
func (s *session) checkDropped() error {
	s.kafka.mu.Lock()
	defer s.kafka.mu.Unlock()
	for w, err := range s.kafka.dropped {
		// The response has no name for a topic ID that the client no longer knows.
		if p := s.parts[w]; w.topic == "" || p != nil && p.phase == running {
			return fmt.Errorf("the client could not fetch the offset of %s/%d: %w", w.topic, w.partition, err)
		}
	}
	return nil
}
