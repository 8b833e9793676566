package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
)

// statusAborted is that of a raw record which must have no output.
const statusAborted = "aborted"

// expectation is what a raw record must become.
type expectation struct {
	message       message
	status, topic string
	due           bool
	replayDue     bool
	key           string // as its output names it
}

// consumer judges each output as it arrives, because retention soon deletes it.
type consumer struct {
	client *kgo.Client
	stop   func()
	topics []string

	mu       sync.Mutex
	expected []*expectation // by tag, which starts at 1
	next     kadm.Offsets
	err      error // the first
}

func startConsumer(ctx context.Context, kafka *cluster) (c *consumer, err error) {
	c = &consumer{topics: kafka.names(cleanOf(hub), cleanOf(side), cleanOf(shop), duplicates, deadLetter)}
	c.client, err = kgo.NewClient(kgo.SeedBrokers(kafka.brokers...), kgo.ConsumeTopics(c.topics...),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.FetchMinBytes(1<<20), kgo.FetchMaxWait(500*time.Millisecond))
	if err != nil {
		return nil, err
	}
	c.stop = background(ctx, func(ctx context.Context) {
		for ctx.Err() == nil && c.failure() == nil {
			fetches := c.client.PollFetches(ctx)
			c.fail(fetches.Err())
			fetches.EachRecord(func(r *kgo.Record) { c.fail(c.judge(r)) })
		}
	})
	return c, nil
}

func (c *consumer) close() {
	c.stop()
	c.client.Close()
}

func (c *consumer) judge(r *kgo.Record) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !r.Attrs.IsControl() {
		tag := tagOf(r)
		if tag < 1 || tag > len(c.expected) {
			return violated("unknown output", "%s has record %d", invariants.PlaceOf(r), tag)
		}
		if err := c.expected[tag-1].meet(r); err != nil {
			return err
		}
	}
	c.next.AddOffset(r.Topic, r.Partition, r.Offset+1, -1)
	return nil
}

func (e *expectation) meet(r *kgo.Record) error {
	due, status := &e.due, invariants.Header(r, "dedup-status")
	if invariants.Header(r, "dedup-replay-id") != "" {
		due = &e.replayDue
	}
	switch {
	case status != e.status || r.Topic != e.topic:
		return violated("wrong verdict", "%s is %s in %s, and must be %s", e.message, status, invariants.PlaceOf(r), e.status)
	case !*due:
		return violated("doubled", "%s has another output in %s", e.message, invariants.PlaceOf(r))
	case status == statusNew && !bytes.Equal(r.Value, e.message.payload(0)):
		return violated("altered", "%s has another value in %s", e.message, invariants.PlaceOf(r))
	}
	*due, e.key = false, invariants.Header(r, "dedup-key")
	return nil
}

func (c *consumer) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.err = cmp.Or(c.err, err)
}

func (c *consumer) failure() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// expect returns the tag of a new raw record.
func (c *consumer) expect(m message, status, topic string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expected = append(c.expected, &expectation{message: m, status: status, topic: topic, due: status != statusAborted})
	return len(c.expected)
}

func (c *consumer) expectReplay(tag int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expected[tag-1].replayDue = true
}

// last returns the newest tag.
func (c *consumer) last() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.expected)
}

func (c *consumer) keyOf(tag int) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.expected[tag-1].key
}

// keyAfter returns the key of a tenant's first record after a tag, or "" until that has its output.
func (c *consumer) keyAfter(tag int, tenant string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.expected[tag:] {
		if e.message.tenant == tenant {
			return e.key
		}
	}
	return ""
}

// delivered returns a tenant's orders that have reached clean.
func (c *consumer) delivered(tenant string) (all []message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.expected {
		if e.message.tenant == tenant && e.message.flow == keyed && e.status == statusNew && !e.due {
			all = append(all, e.message)
		}
	}
	return all
}

// complete returns an error while a record up to the tag lacks an output.
func (c *consumer) complete(tag int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if tag > len(c.expected) {
		return fmt.Errorf("record %d is not sent", tag)
	}
	for _, e := range c.expected[:tag] {
		if e.due || e.replayDue {
			return fmt.Errorf("%s is missing in %s", e.message, e.topic)
		}
	}
	return nil
}

// reached returns an error until all before the mark is filtered and judged.
func (c *consumer) reached(m *mark) error {
	err := c.complete(m.tag)
	c.mu.Lock()
	defer c.mu.Unlock()
	m.ends.Each(func(end kadm.Offset) {
		if slices.Contains(c.topics, end.Topic) && c.next[end.Topic][end.Partition].At < end.At {
			err = fmt.Errorf("%s/%d cannot be read up to offset %d", end.Topic, end.Partition, end.At)
		}
	})
	return err
}
