package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/dev/rig"
	"dedupledger/internal/dev/testtopic"
)

// The roles of topics.
const (
	raw        = "raw"
	clean      = "clean"
	duplicates = "duplicates"
	deadLetter = "dead-letter"
	operator   = "operator"
)

const (
	firstPartitions = 2
	maxPartitions   = 4
)

type topic struct {
	name, id   string
	partitions int32
	read       map[int32]int64 // next offsets
}

// cluster holds the topics of one run.
type cluster struct {
	brokers []string
	group   string
	client  *kgo.Client
	admin   *kadm.Client
	topics  map[string]*topic // by role
	files   files
	lags    map[partition]*lag // of the mirror

	shippingRemoved bool // from the configuration
}

func openCluster(ctx context.Context, brokers []string, id string, partitions map[string]int32) (*cluster, error) {
	c := &cluster{brokers: brokers, group: id, topics: map[string]*topic{}, lags: map[partition]*lag{}}
	if err := c.connect(); err != nil {
		return nil, err
	}
	err := c.create(ctx, operator, 1)
	for role, n := range partitions {
		err = errors.Join(err, c.create(ctx, role, n))
	}
	return c, err
}

// connect replaces the client, which would go on using a deleted topic's ID.
func (c *cluster) connect() error {
	client, err := kgo.NewClient(kgo.SeedBrokers(c.brokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerLinger(0), kgo.MetadataMinAge(pollEvery))
	if err != nil {
		return err
	}
	if c.client != nil {
		c.client.Close()
	}
	c.client, c.admin = client, kadm.NewClient(client)
	return nil
}

func (c *cluster) close(ctx context.Context) error {
	defer c.client.Close()
	roles := append(slices.Collect(maps.Keys(c.topics)), operator+"-items") // a filter may have created that
	_, err := c.admin.DeleteTopics(ctx, c.names(roles...)...)
	return err
}

func (c *cluster) names(roles ...string) (names []string) {
	for _, role := range roles {
		names = append(names, c.group+"."+role)
	}
	return names
}

func (c *cluster) create(ctx context.Context, role string, partitions int32) error {
	var settings map[string]*string
	if role == operator {
		settings = map[string]*string{"cleanup.policy": new("compact")}
	}
	made, err := testtopic.Create(ctx, c.admin, partitions, -1, settings, c.names(role)[0])
	if err != nil {
		return err
	}
	c.topics[role] = &topic{made.Topic, uuid.UUID(made.ID).String(), partitions, map[int32]int64{}}
	return nil
}

// awaitTopics waits until the broker serves all partitions under their current topic IDs.
func (c *cluster) awaitTopics(ctx context.Context) error {
	names := c.names(slices.Collect(maps.Keys(c.topics))...)
	err := until(ctx, func() (bool, error) {
		listed, err := c.admin.ListTopics(ctx, names...)
		ends, unlisted := c.admin.ListEndOffsets(ctx, names...)
		served := unlisted == nil && ends.Error() == nil
		for _, t := range c.topics {
			served = served && uuid.UUID(listed[t.name].ID).String() == t.id && len(ends[t.name]) == int(t.partitions)
		}
		return served, err
	})
	return errors.Join(err, c.connect())
}

func (c *cluster) recreate(ctx context.Context, role string) error {
	old := c.topics[role]
	c.files.rawLost = c.files.rawLost || role == raw
	if role == raw { // no mirror lags until a topic is deleted and retired
		clear(c.lags)
	}
	if _, err := c.admin.DeleteTopic(ctx, old.name); err != nil {
		return fmt.Errorf("deleting %s: %w", role, err)
	}
	if err := c.create(ctx, role, old.partitions); err != nil {
		return err
	}
	return c.awaitTopics(ctx)
}

func (c *cluster) extend(ctx context.Context, limit int32, roles ...string) error {
	for _, role := range roles {
		if t := c.topics[role]; t.partitions < limit {
			t.partitions++
			done, err := c.admin.UpdatePartitions(ctx, int(t.partitions), t.name)
			if err := errors.Join(err, done.Error()); err != nil {
				return fmt.Errorf("extending %s: %w", role, err)
			}
		}
	}
	return c.awaitTopics(ctx)
}

// expire deletes all records of a topic, as retention would.
func (c *cluster) expire(ctx context.Context, role string) error {
	t := c.topics[role]
	c.files.rawLost = c.files.rawLost || role == raw
	ends, err := c.admin.ListEndOffsets(ctx, t.name)
	if err := errors.Join(err, ends.Error()); err != nil {
		return err
	}
	ends.Each(func(end kadm.ListedOffset) { t.read[end.Partition] = end.Offset })
	done, err := c.admin.DeleteRecords(ctx, ends.Offsets())
	return errors.Join(err, done.Error())
}

// reset does what kafka-consumer-groups.sh does.
func (c *cluster) reset(ctx context.Context, to string) (err error) {
	if c.topics[intake] != nil {
		err = c.resetGroup(ctx, to, c.group+"-split", intake)
	}
	return errors.Join(err, c.resetGroup(ctx, to, c.group, c.raws()...))
}

func (c *cluster) resetGroup(ctx context.Context, to, group string, roles ...string) error {
	// A new broker creates its offsets topic at the first such request.
	err := until(ctx, func() (bool, error) { return c.admin.FindGroupCoordinators(ctx, group).Ok(), nil })
	if err != nil {
		return fmt.Errorf("waiting for the group's coordinator: %w", err)
	}

	if to == "delete" {
		_, err := c.admin.DeleteGroup(ctx, group)
		if errors.Is(err, kerr.GroupIDNotFound) {
			return nil
		}
		return err
	}
	list := c.admin.ListStartOffsets
	if to == "latest" {
		list = c.admin.ListEndOffsets
	}
	listed, err := list(ctx, c.names(roles...)...)
	if err := errors.Join(err, listed.Error()); err != nil {
		return err
	}
	var offsets kadm.Offsets
	listed.Each(func(o kadm.ListedOffset) { offsets.AddOffset(o.Topic, o.Partition, o.Offset, -1) })
	return c.admin.CommitAllOffsets(ctx, group, offsets)
}

// read passes on the committed records that are new since the last call. It waits for open
// transactions, and lists the ends again until they rest, so it never returns half of one.
func (c *cluster) read(ctx context.Context, each func(role string, r *kgo.Record) error, roles ...string) error {
	options := kafkarange.Options{Client: []kgo.Opt{
		kgo.SeedBrokers(c.brokers...), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(100 * time.Millisecond),
	}}
	for {
		ends, err := c.admin.ListEndOffsets(ctx, c.names(roles...)...)
		if err := errors.Join(err, ends.Error()); err != nil {
			return fmt.Errorf("listing end offsets: %w", err)
		}
		var unread []kafkarange.Range
		roleOf := map[string]string{}
		for _, role := range roles {
			t := c.topics[role]
			roleOf[t.name] = role
			for n, end := range ends[t.name] {
				if end.Offset > t.read[n] {
					unread = append(unread, kafkarange.Range{Topic: t.name, Partition: n, From: t.read[n], To: end.Offset})
					t.read[n] = end.Offset
				}
			}
		}
		if unread == nil {
			return nil
		}
		if err := kafkarange.Each(ctx, unread, options, func(r *kgo.Record) error { return each(roleOf[r.Topic], r) }); err != nil {
			return err
		}
	}
}

func (c *cluster) addressOf(role string, r *kgo.Record) address {
	return address{partition{c.topics[role].id, r.Partition}, r.Offset}
}

const pollEvery = 40 * time.Millisecond

func until(ctx context.Context, done func() (bool, error)) error {
	return rig.Await(ctx, pollEvery, done)
}
