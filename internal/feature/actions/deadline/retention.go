package deadline

import (
	"context"
	"errors"
	"math"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

const (
	forever = time.Duration(math.MaxInt64)
	// A page waits for Kafka at most this long.
	kafkaTimeout = 1500 * time.Millisecond
	reuseAnswer  = 10 * time.Second
	reuseDenial  = 15 * time.Minute // the broker logs each
)

// retentions caches retention.ms by topic. While Kafka is away, it keeps the last values.
type retentions struct {
	mu    sync.Mutex
	known map[string]time.Duration
	due   map[string]time.Time
}

// read leaves out the topics whose retention is unknown.
func (r *retentions) read(ctx context.Context, kafka *kadm.Client, topics []string) map[string]time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.known == nil {
		r.known, r.due = map[string]time.Duration{}, map[string]time.Time{}
	}
	stale := slices.DeleteFunc(slices.Clone(topics), func(topic string) bool { return time.Now().Before(r.due[topic]) })
	if kafka != nil && len(stale) > 0 {
		r.refresh(ctx, kafka, stale)
	}
	found := map[string]time.Duration{}
	for _, topic := range topics {
		if d, known := r.known[topic]; known {
			found[topic] = d
		}
	}
	return found
}

func (r *retentions) refresh(ctx context.Context, kafka *kadm.Client, topics []string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), kafkaTimeout)
	defer cancel()
	// One request each, because kadm drops a whole response if one topic is denied.
	for _, topic := range topics {
		described, err := kafka.DescribeTopicConfigs(ctx, topic)
		if r.due[topic] = time.Now().Add(reuseAnswer); errors.Is(err, kerr.TopicAuthorizationFailed) {
			r.due[topic] = time.Now().Add(reuseDenial)
		}
		for _, t := range described {
			for _, c := range t.Configs {
				if ms, err := strconv.ParseInt(c.MaybeValue(), 10, 64); err == nil && c.Key == "retention.ms" {
					r.known[topic] = fromMillis(ms)
				}
			}
		}
	}
}

func fromMillis(ms int64) time.Duration {
	if ms < 0 || ms > forever.Milliseconds() {
		return forever
	}
	return time.Duration(ms) * time.Millisecond
}
