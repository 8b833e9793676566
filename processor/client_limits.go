package processor

import (
	"bytes"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

const (
	outputRoom   = 64 << 10 // headroom that outputs need above max_record_bytes
	maxBatchFrom = 90 << 20 // below franz-go's request size limit
	// Upper bounds of the encoding overhead of a record, with its batch header, and
	// of a record header.
	recordOverhead = 100
	headerOverhead = 10
	// clockSkew is how far a timestamp must exceed a limit before the filter stops
	// leaving the decision to the broker.
	clockSkew = 10 * time.Second
)

// maxBatch is the client's batch size limit. It ignores topic settings, because
// franz-go would cache them and reject records that a raised limit allows.
func (p *Processor) maxBatch() int32 {
	return int32(min(p.cfg.MaxRecord+outputRoom, maxBatchFrom)) //nolint:gosec // bounded
}

// topicLimits are the settings by which a broker rejects records. Zero is unknown
// or unlimited.
type topicLimits struct {
	bytes             int64
	beforeMs, afterMs int64 // allowed distance of a timestamp from now
	needsKey          bool
	read              time.Time
}

func parseLimits(configs []kadm.Config) topicLimits {
	settings := make(map[string]string, len(configs))
	for _, c := range configs {
		settings[c.Key] = c.MaybeValue()
	}
	number := func(key string) int64 {
		n, _ := strconv.ParseInt(settings[key], 10, 64) // 0 if absent
		return n
	}
	l := topicLimits{bytes: number("max.message.bytes"), needsKey: strings.Contains(settings["cleanup.policy"], "compact")}
	if settings["message.timestamp.type"] == "CreateTime" {
		l.beforeMs, l.afterMs = number("message.timestamp.before.max.ms"), number("message.timestamp.after.max.ms")
	}
	return l
}

// check returns the error that a broker would give r in a batch of its own, or nil
// if there is any doubt.
func (l topicLimits) check(r *kgo.Record, now time.Time, codec kgo.Compressor) error {
	ahead, skew := r.Timestamp.Sub(now).Milliseconds(), clockSkew.Milliseconds()
	switch {
	case l.needsKey && r.Key == nil:
		return fmt.Errorf("%s is compacted and needs a record key: %w", r.Topic, kerr.InvalidRecord)
	case l.afterMs > 0 && ahead-skew > l.afterMs,
		l.beforeMs > 0 && -ahead-skew > l.beforeMs && r.Timestamp.UnixMilli() >= 0: // -1 means no timestamp
		return fmt.Errorf("%s limits record timestamps: %w", r.Topic, kerr.InvalidTimestamp)
	case l.bytes > 0 && topics.RecordSize(r) > l.bytes && minWireSize(r, codec) > l.bytes:
		return fmt.Errorf("max.message.bytes of %s is %d: %w", r.Topic, l.bytes, kerr.MessageTooLarge)
	}
	return nil
}

// minWireSize estimates a record's compressed size from below.
func minWireSize(r *kgo.Record, codec kgo.Compressor) int64 {
	if codec == nil {
		return topics.RecordSize(r)
	}
	plain := append(append(make([]byte, 0, topics.RecordSize(r)), r.Key...), r.Value...)
	for _, h := range r.Headers {
		plain = append(append(plain, h.Key...), h.Value...)
	}
	packed, _ := codec.Compress(new(bytes.Buffer), plain)
	n := min(len(packed), len(plain))
	return int64(n - min(n, len(plain)-n)/10) // the real encoding may compress a little better
}

// limitsOf returns a topic's limits as read no earlier than since. If they cannot be
// read, the broker alone decides.
func (c *client) limitsOf(ctx context.Context, topic string, since time.Time) topicLimits {
	if l := c.limits[topic]; l.read.After(since) {
		return l
	}
	var l topicLimits
	if all, err := c.adm.DescribeTopicConfigs(ctx, topic); err == nil && len(all) == 1 {
		l = parseLimits(all[0].Configs)
	}
	l.read = time.Now()
	c.limits[topic] = l
	return l
}

// fitting returns how many of outs, at least one, can be produced together without
// forming a batch above a known topic limit.
func (c *client) fitting(outs []*kgo.Record) int {
	if len(c.limits) == 0 {
		return len(outs)
	}
	sizes := map[topicPartition]int64{}
	for i, r := range outs {
		w := topicPartition{r.Topic, r.Partition}
		size := topics.RecordSize(r) + recordOverhead + headerOverhead*int64(len(r.Headers))
		if limit := c.limits[r.Topic].bytes; limit > 0 && sizes[w] > 0 && sizes[w]+size > limit {
			return i
		}
		sizes[w] += size
	}
	return len(outs)
}
