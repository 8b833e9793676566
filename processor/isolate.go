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

	"dedupledger/ledger"
)

// reasonOutputRejected is the code of a record that an output topic refused.
const reasonOutputRejected = "output.rejected"

// rejection records how to route a record that an output topic rejected.
type rejection struct {
	reason    string
	reference bool // dead-letter rejected it too: drop the value and use the current time
}

// isolate handles a transaction that failed because of a record. The batch is then
// redelivered.
func (s *session) isolate(ctx context.Context, b *batch, cause error) error {
	if len(b.items) > 1 {
		s.narrow.failed(b)
		s.at("batch halved")
		s.log.Info("an output topic rejected a record; halving the batch to find it", "records", len(b.items), "error", cause)
		return nil
	}
	it := &b.items[0]
	if s.rejected[it.reg.Origin].reference {
		// Only a change of topic settings can fix this. The other partitions continue with
		// full batches.
		s.block(it.part, blockedDeadLetter, fmt.Sprintf("the dead-letter topic rejects %s even without its value: %v", s.addressOf(it), cause))
		s.narrow.forget(it.part)
		return nil
	}
	if err := s.reject(ctx, b, it, cause); err != nil {
		s.afterFailure(ctx, "closing the row of a refused record", err)
		return fatalOnly(err)
	}
	s.narrow.failed(b)
	return nil
}

// reject reroutes a record to dead-letter, or drops its value if it was bound there.
func (s *session) reject(ctx context.Context, b *batch, it *item, cause error) error {
	r := rejection{reason: reasonOutputRejected}
	switch {
	case it.verdict != ledger.Invalid:
		s.at("refusal to be recorded")
		if err := s.cfg.Ledger.Registrar.Reject(ctx, it.part.token, it.reg, reasonOutputRejected); err != nil {
			return err
		}
		s.at("refusal recorded")
		s.cacheTombstone(b, it)
	case it.observed():
		// The ledger has already counted it as INVALID. Clean rejected it, so it goes to
		// dead-letter and needs a review item.
		s.at("observed record refused")
		keyless := *it.reg // as its event is stored
		keyless.Keys = nil
		if err := s.cfg.Ledger.Registrar.Reject(ctx, it.part.token, &keyless, reasonOutputRejected); err != nil {
			return err
		}
	default:
		s.at("reference chosen")
		r = rejection{reason: it.reason, reference: true}
	}
	s.rejected[it.reg.Origin] = r
	s.log.Warn("an output topic rejected a record; sending it to dead-letter", "place", s.addressOf(it), "reason", r.reason,
		"reference", r.reference, "error", cause)
	return nil
}

// applyRejections turns records that an output refused into INVALID.
func (s *session) applyRejections(items []item) {
	if len(s.rejected) == 0 {
		return
	}
	for i := range items {
		if r, ok := s.rejected[items[i].reg.Origin]; ok {
			items[i].verdict, items[i].reason = ledger.Invalid, r.reason
		}
	}
}

// cacheTombstone writes a tombstone to the cache for a closed row.
func (s *session) cacheTombstone(b *batch, it *item) {
	if it.verdict != ledger.New {
		return
	}
	entries := ledger.CacheEntriesOf([]ledger.Registration{*it.reg}, []ledger.Result{*it.res})
	for i := range entries {
		entries[i].Closed, entries[i].Inserted = true, false
	}
	s.cfg.Ledger.Memory.Confirm(entries, b.clock)
}

// screen rejects the records that their output topic's settings rule out. It runs
// only from a broker's rejection until the session has caught up, and saves an
// aborted transaction per record.
func (s *session) screen(ctx context.Context, b *batch) error {
	for !s.narrow.rejectedAt.IsZero() {
		if rejected, err := s.screenOnce(ctx, b); !rejected || err != nil {
			return err
		}
		// Closed rows change the verdicts and counts of later copies.
		if err := s.register(ctx, b); err != nil {
			return err
		}
		s.decide(b.items)
	}
	return nil
}

func (s *session) screenOnce(ctx context.Context, b *batch) (rejected bool, err error) {
	for i := range b.items {
		it := &b.items[i]
		if _, stale := s.rejected[it.res.Entry.Origin]; stale && it.verdict != ledger.Invalid {
			// Its original was just rejected, so it may be NEW now.
			if err := s.registerChunk(ctx, b, i, i+1); err != nil {
				return false, err
			}
			s.decide(b.items[i : i+1])
		}
		if cause := s.violation(ctx, b, it); cause != nil {
			if err := s.reject(ctx, b, it, cause); err != nil {
				return false, err
			}
			rejected = true
		}
	}
	return rejected, nil
}

// violation returns why a broker would reject the item's output, or nil. It rereads
// the topic's settings before it says so, and requires both clocks to agree.
func (s *session) violation(ctx context.Context, b *batch, it *item) error {
	out := s.output(it)
	if s.layout.Count(out.Topic) == 0 {
		return nil
	}
	cached := s.kafka.limitsOf(ctx, out.Topic, s.narrow.rejectedAt)
	if s.rejected[it.reg.Origin].reference || cached.check(out, time.Now(), s.kafka.codec) == nil {
		return nil
	}
	return s.kafka.limitsOf(ctx, out.Topic, b.polled).check(out, b.clock.Postgres.Add(time.Since(b.clock.Local)), s.kafka.codec)
}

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
	case l.bytes > 0 && recordSize(r) > l.bytes && minWireSize(r, codec) > l.bytes:
		return fmt.Errorf("max.message.bytes of %s is %d: %w", r.Topic, l.bytes, kerr.MessageTooLarge)
	}
	return nil
}

// minWireSize estimates a record's compressed size from below.
func minWireSize(r *kgo.Record, codec kgo.Compressor) int64 {
	if codec == nil {
		return recordSize(r)
	}
	plain := append(append(make([]byte, 0, recordSize(r)), r.Key...), r.Value...)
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
		size := recordSize(r) + recordOverhead + headerOverhead*int64(len(r.Headers))
		if limit := c.limits[r.Topic].bytes; limit > 0 && sizes[w] > 0 && sizes[w]+size > limit {
			return i
		}
		sizes[w] += size
	}
	return len(outs)
}
