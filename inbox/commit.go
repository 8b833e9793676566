package inbox

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	commitInterval = 100 * time.Millisecond
	commitTimeout  = 30 * time.Second
)

func (s *session) held() map[topicPartition]*partition {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.partitions)
}

func (s *session) heldOf(topics map[string][]int32) map[topicPartition]*partition {
	held := s.held()
	maps.DeleteFunc(held, func(key topicPartition, _ *partition) bool { return !slices.Contains(topics[key.topic], key.partition) })
	return held
}

func (s *session) onRevoked(ctx context.Context, cl *kgo.Client, topics map[string][]int32) {
	s.release(ctx, cl, s.heldOf(topics), true)
}

func (s *session) onLost(ctx context.Context, cl *kgo.Client, topics map[string][]int32) {
	s.release(ctx, cl, s.heldOf(topics), false)
}

// release lets the partitions' running attempts end, and forgets their other records.
func (s *session) release(ctx context.Context, cl *kgo.Client, partitions map[topicPartition]*partition, commit bool) {
	rebalanceTimeout, _ := cl.OptValue(kgo.RebalanceTimeout).(time.Duration)
	for _, p := range partitions {
		p.stop()
		defer time.AfterFunc(min(stopGrace, rebalanceTimeout/2), p.abort).Stop()
	}
	for _, p := range partitions {
		p.running.Wait()
		p.abort()
	}
	if commit && len(partitions) > 0 {
		s.commit(ctx, cl)
	}
	s.committing.Lock()
	defer s.committing.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, p := range partitions {
		if s.partitions[key] == p { // a stop and a rebalance may both release it
			delete(s.partitions, key)
			for _, r := range p.unfinished() {
				s.free(r)
			}
		}
	}
}

// commit stores the progress of the partitions that have made some.
func (s *session) commit(ctx context.Context, cl *kgo.Client) {
	s.committing.Lock()
	defer s.committing.Unlock()
	held, offsets, metadata := s.held(), map[string]map[int32]kgo.EpochOffset{}, map[topicPartition]*string{}
	for key, p := range held {
		if at, text, changed := p.snapshot(); changed {
			if offsets[key.topic] == nil {
				offsets[key.topic] = map[int32]kgo.EpochOffset{}
			}
			offsets[key.topic][key.partition], metadata[key] = at, &text
		}
	}
	if s.plainOffset {
		clear(metadata)
	}
	err := commitOffsets(ctx, cl, offsets, metadata)
	if err == nil {
		return
	}
	s.plainOffset = s.plainOffset || errors.Is(err, kerr.OffsetMetadataTooLarge)
	for _, p := range held {
		p.uncommit()
	}
	if ctx.Err() == nil {
		s.commitLog.Do(func() { s.config.Logger.Warn("inbox offset commit failed; records may be redelivered", "error", err) })
	}
}

func commitOffsets(ctx context.Context, cl *kgo.Client, offsets map[string]map[int32]kgo.EpochOffset, metadata map[topicPartition]*string) (err error) {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	ctx = kgo.PreCommitFnContext(ctx, func(request *kmsg.OffsetCommitRequest) error {
		for _, t := range request.Topics {
			for i, p := range t.Partitions {
				t.Partitions[i].Metadata = metadata[topicPartition{t.Topic, p.Partition}]
			}
		}
		return nil
	})
	cl.CommitOffsetsSync(ctx, offsets, func(_ *kgo.Client, _ *kmsg.OffsetCommitRequest, response *kmsg.OffsetCommitResponse, failure error) {
		if err = failure; err != nil {
			return
		}
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				err = errors.Join(err, kerr.ErrorForCode(p.ErrorCode))
			}
		}
	})
	return err
}

func (s *session) onFetched(_ context.Context, _ *kgo.Client, response *kmsg.OffsetFetchResponse) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			s.fetched[topicPartition{t.Topic, p.Partition}] = parseProgress(p.Offset, *cmp.Or(p.Metadata, new("")))
		}
	}
	return nil
}

// dropStaleOffsets starts a recreated topic at its beginning. Before Kafka 4.2 a commit
// names its topic without the ID, so one for the deleted topic can land on the new one.
func (s *session) dropStaleOffsets(_ context.Context, offsets map[string]map[int32]kgo.Offset) (map[string]map[int32]kgo.Offset, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for topic, partitions := range offsets {
		for partition := range partitions {
			id := s.fetched[topicPartition{topic, partition}].topic
			if _, seen := s.topicIDs.Load(id); seen && id != s.ids[topic] {
				partitions[partition] = kgo.NewOffset().AtStart()
			}
		}
	}
	return offsets, nil
}
