package inbox

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// checkTopics returns the IDs of the consumed topics, and fails if any topic is missing.
func (r *Runner) checkTopics(ctx context.Context, cl *kgo.Client) (map[string]kadm.TopicID, error) {
	topics, err := kadm.NewClient(cl).ListTopics(ctx, append([]string{r.config.DeadLetterTopic}, r.config.Topics...)...)
	if err != nil {
		return nil, fmt.Errorf("inbox: listing topics: %w", err)
	}
	for _, t := range topics.Sorted() {
		if t.Err != nil {
			return nil, fmt.Errorf("inbox: topic %s: %w", t.Topic, t.Err)
		}
	}
	ids := map[string]kadm.TopicID{}
	for _, name := range r.config.Topics {
		ids[name] = r.remember(topics[name].ID)
	}
	return ids, nil
}

func (r *Runner) remember(id kadm.TopicID) kadm.TopicID {
	if id != (kadm.TopicID{}) {
		r.topicIDs.Store(id, nil)
	}
	return id
}

// watchTopics returns the topics' IDs once they differ from ids, or ctx ends. A client
// never reads a recreated topic, so the caller needs a new one.
func (r *Runner) watchTopics(ctx context.Context, cl *kgo.Client, ids map[string]kadm.TopicID) map[string]kadm.TopicID {
	interval, _ := cl.OptValue(kgo.MetadataMinAge).(time.Duration)
	current := maps.Clone(ids)
	for maps.Equal(current, ids) && sleep(ctx, interval) == nil {
		topics, _ := kadm.NewClient(cl).ListTopics(ctx, r.config.Topics...) // the consumer reports an unreachable cluster
		for name, t := range topics {
			switch _, existed := ids[name]; {
			case existed && errors.Is(t.Err, kerr.UnknownTopicOrPartition):
				r.config.Logger.Error("inbox topic was deleted; waiting for a new one", "topic", name)
				delete(current, name)
			case t.Err == nil && (!existed || t.ID != ids[name]):
				r.config.Logger.Warn("inbox topic was recreated; reading the new one", "topic", name)
				current[name] = r.remember(t.ID)
			}
		}
	}
	return current
}
