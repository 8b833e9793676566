package inbox

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

const purgeBatch = 5000

// PurgeConfig selects the marks to delete.
type PurgeConfig struct {
	Consumer string
	// Age must be at least the retention of every topic.
	Age time.Duration
	// Topics are all that can redeliver a message, including the dead-letter topic.
	// Without Topics and Kafka, nothing checks Age.
	Topics []string
	Kafka  *kgo.Client
	// Progress, if set, receives the running total.
	Progress func(deleted int64)
}

// Purge deletes old marks in batches and returns their number. Kafka deletes whole
// segments, so records outlive the retention; marks younger than the first record of any
// partition are therefore kept too.
func (in *Inbox) Purge(ctx context.Context, c PurgeConfig) (deleted int64, err error) {
	oldest, err := c.check(ctx)
	if err != nil {
		return 0, err
	}
	for {
		tag, err := in.pool.Exec(ctx, `
			delete from dedup_inbox where ctid = any(array(
				select ctid from dedup_inbox where consumer = $1 and handled_at < least(now() - $2::interval, $3)
				order by handled_at limit $4))`, c.Consumer, c.Age, oldest, purgeBatch)
		if err != nil {
			return deleted, fmt.Errorf("inbox: purging: %w", err)
		}
		deleted += tag.RowsAffected()
		if c.Progress != nil {
			c.Progress(deleted)
		}
		if tag.RowsAffected() < purgeBatch {
			return deleted, nil
		}
	}
}

// check returns the time of the oldest record, or nil without Kafka.
func (c PurgeConfig) check(ctx context.Context) (*time.Time, error) {
	switch {
	case c.Consumer == "" || (c.Kafka == nil) != (len(c.Topics) == 0):
		return nil, fmt.Errorf("%w: a purge needs Consumer, and either both Kafka and Topics or neither", ErrInvalid)
	case c.Kafka == nil && c.Age <= 0:
		return nil, fmt.Errorf("%w: a purge needs a positive Age", ErrInvalid)
	case c.Kafka == nil:
		return nil, nil
	}
	admin := kadm.NewClient(c.Kafka)
	if err := checkRetention(ctx, admin, c.Topics, c.Age); err != nil {
		return nil, err
	}
	oldest, err := oldestRecord(ctx, admin, c.Topics)
	return &oldest, err
}

func checkRetention(ctx context.Context, admin *kadm.Client, topics []string, age time.Duration) error {
	described, err := admin.DescribeTopicConfigs(ctx, topics...)
	if err != nil {
		return fmt.Errorf("inbox: reading the retention: %w", err)
	}
	for _, topic := range described {
		if topic.Err != nil {
			return fmt.Errorf("inbox: reading the retention of %s: %w", topic.Name, topic.Err)
		}
		settings := map[string]string{}
		for _, s := range topic.Configs {
			settings[s.Key] = s.MaybeValue()
		}
		ms, err := strconv.ParseInt(settings["retention.ms"], 10, 64)
		if err != nil || ms < 0 || !strings.Contains(settings["cleanup.policy"], "delete") {
			return fmt.Errorf("%w: %s has no time limit", ErrAgeTooShort, topic.Name)
		}
		if age.Milliseconds() < ms {
			return fmt.Errorf("%w: %s has retention.ms=%d, and the age is %s", ErrAgeTooShort, topic.Name, ms, age)
		}
	}
	return nil
}

func oldestRecord(ctx context.Context, admin *kadm.Client, topics []string) (time.Time, error) {
	first, err := listed(admin.ListOffsetsAfterMilli(ctx, 0, topics...))
	oldest := time.Now().UnixMilli()
	first.Each(func(o kadm.ListedOffset) {
		if o.Timestamp >= 0 {
			oldest = min(oldest, o.Timestamp)
		}
	})
	return time.UnixMilli(oldest), err
}

// listed fails if any partition did.
func listed(offsets kadm.ListedOffsets, err error) (kadm.ListedOffsets, error) {
	if err == nil {
		err = offsets.Error()
	}
	if err != nil {
		return nil, fmt.Errorf("inbox: listing offsets: %w", err)
	}
	return offsets, nil
}
