package try

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/feature/audit/records"
)

const askTimeout = 30 * time.Second

// ranges returns the committed offsets of each partition, from Since on.
func (o *Options) ranges(ctx context.Context) ([]kafkarange.Range, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	client, err := kgo.NewClient(o.Client...)
	if err != nil {
		return nil, fmt.Errorf("creating the Kafka client: %w", err)
	}
	defer client.Close()
	if err := client.Ping(ctx); err != nil { // unlike other requests it is not retried
		return nil, fmt.Errorf("connecting to Kafka: %w", err)
	}
	admin := kadm.NewClient(client)
	ranges, err := records.CommittedRanges(ctx, admin, o.Who, o.Topic)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(ranges, func(a, b kafkarange.Range) int { return cmp.Compare(a.Partition, b.Partition) })
	if o.Since.UnixMilli() <= 0 { // negative times have special meanings in Kafka
		return ranges, nil
	}
	since, err := admin.ListOffsetsAfterMilli(ctx, o.Since.UnixMilli(), o.Topic)
	if err = errors.Join(err, since.Error()); err != nil {
		return nil, fmt.Errorf("looking up --since in %s: %w", o.Topic, err)
	}
	for i := range ranges {
		g := &ranges[i]
		g.From = min(g.To, max(g.From, since[o.Topic][g.Partition].Offset))
	}
	return ranges, nil
}

// Settings returns the topic's configuration.
func (o *Options) Settings(ctx context.Context) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	admin, err := kadm.NewOptClient(o.Client...)
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	configs, err := admin.DescribeTopicConfigs(ctx, o.Topic)
	if err != nil {
		return nil, err
	}
	topic, err := configs.On(o.Topic, nil)
	settings := map[string]string{}
	for _, c := range topic.Configs {
		settings[c.Key] = c.MaybeValue()
	}
	return settings, cmp.Or(err, topic.Err)
}
