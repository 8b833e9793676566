package setup

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/fetchbudget"
	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// sampleBytes bounds the time that a sample takes.
const sampleBytes = 128 << 20

// sample is what the latest records of a topic say about its scopes and keys.
type sample struct {
	records  int
	scopes   map[topics.Scope]bool // that the records name
	filtered bool                  // the filter's group has an offset in the topic

	next      *rules.Keyer          // under --id, if the topic is filtered
	idOfFile  map[ledger.Key]string // of the filtered records that are known by their content
	heldApart bool                  // such a key joins two IDs
}

// flows returns those that the records name.
func (s *sample) flows() (names []string) {
	for scope := range s.scopes {
		names = append(names, scope.Flow)
	}
	return names
}

// namesNoScope is false if even one record names a scope. A record without one then becomes a dead
// letter, which people see, while a fixed scope would hold a tenant's messages in silence.
func (s *sample) namesNoScope() bool { return s.records > 0 && len(s.scopes) == 0 }

// sampler reads samples with the login and the rules of a configuration.
type sampler struct {
	c       *config.Config
	client  *kgo.Client
	admin   *kadm.Client
	input   topics.Input
	keyer   rules.Keyer
	id      rules.ID             // of --id
	offsets kadm.OffsetResponses // of the filter's group
}

func openSampler(ctx context.Context, c *config.Config) (s *sampler, err error) {
	s = &sampler{c: c}
	set, err := c.Rules()
	if err != nil {
		return nil, err
	}
	s.keyer = rules.NewKeyer(set)
	s.input, err = decode.NewInput(scopeSources(c), c.Topics.HeaderNames)
	if err != nil {
		return nil, err
	}

	if s.client, err = kgo.NewClient(s.options()...); err != nil {
		return nil, fmt.Errorf("creating the Kafka client: %w", err)
	}
	s.admin = kadm.NewClient(s.client)
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if err := s.client.Ping(ctx); err != nil { // unlike other requests it is not retried
		s.client.Close()
		return nil, clients.ExplainKafka(c.Kafka, fmt.Errorf("connecting to Kafka: %w", err))
	}
	return s, nil
}

// scopeSources says where records name their scope, or would without scope_from: [topic].
func scopeSources(c *config.Config) []string {
	if scopesFromNames(c) {
		return []string{topics.ScopeFromKey}
	}
	return c.Topics.ScopeFrom
}

func (s *sampler) options() []kgo.Opt {
	return append(clients.KafkaOptions(s.c.Kafka), kgo.ClientID("dedup-ledger-try"))
}

// readOffsets takes a group that does not exist, or that this login may not see, for one without offsets.
func (s *sampler) readOffsets(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	s.offsets, _ = clients.GroupOffsets(ctx, s.admin, s.c.Kafka.Group)
}

// read returns an empty sample for a topic that does not exist.
func (s *sampler) read(ctx context.Context, topic string) (*sample, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	found := &sample{filtered: len(s.offsets[topic]) > 0}
	ranges, err := records.CommittedRanges(ctx, s.admin, clients.Principal(s.c.Kafka), topic)
	if errors.As(err, new(*records.UnknownTopicError)) {
		return found, nil
	} else if err != nil {
		return nil, err
	}

	if found.filtered {
		found.next = s.keyerUnderID(topic)
	}

	err = Latest(ranges, func(ends []kafkarange.Range) (bool, error) { return s.fill(ctx, found, ends) })
	if err != nil {
		return nil, fmt.Errorf("reading the latest records of %s: %w", topic, err)
	}
	return found, nil
}

// fill replaces the records of a sample.
func (s *sampler) fill(ctx context.Context, found *sample, ranges []kafkarange.Range) (enough bool, err error) {
	*found = sample{scopes: map[topics.Scope]bool{}, idOfFile: map[ledger.Key]string{}, filtered: found.filtered, next: found.next}
	reader, err := kafkarange.Open(ranges, kafkarange.Options{
		Client: slices.Concat(fetchbudget.New(SampleBudget).Options(), s.options(), []kgo.Opt{
			kgo.FetchIsolationLevel(kgo.ReadCommitted()),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), // retention may overtake the reader
		}),
	})
	if err != nil {
		return false, err
	}
	defer reader.Close()

	size := 0
	for !reader.Done() && size < sampleBytes {
		batch, err := reader.Poll(ctx)
		if err != nil {
			return false, err
		}
		for _, rec := range batch {
			size += len(rec.Value)
			s.add(found, rec)
		}
	}
	return found.records >= EnoughRecords || size >= sampleBytes, nil
}

// keyerUnderID returns nil unless the topic can have --id beside the scopes in its records.
func (s *sampler) keyerUnderID(topic string) *rules.Keyer {
	c, err := s.c.WithEntry(topic, rules.Entry{ID: s.id})
	if err != nil {
		return nil
	}
	set, err := c.Rules()
	if err != nil {
		return nil
	}
	return new(rules.NewKeyer(set).OnTopic(topic))
}

func (s *sampler) add(to *sample, rec *kgo.Record) {
	to.records++
	scope, err := topics.ParseScope(string(s.input.Scope(rec)))
	if err != nil {
		return
	}
	to.scopes[scope] = true
	if to.next != nil {
		s.compare(to, scope, rec)
	}
}

// compare notes whether today's rules give one key to records with different IDs.
func (s *sampler) compare(in *sample, scope topics.Scope, rec *kgo.Record) {
	header := decode.Headers(s.input, rec)
	today := s.keyer.OnTopic(rec.Topic).Key(scope, rec.Value, header)
	id := in.next.Key(scope, rec.Value, header)
	if id.Code != "" || !docalias.IsFile(today.Key.Key) {
		return
	}

	first, known := in.idOfFile[today.Key]
	committed, _ := s.offsets.Lookup(rec.Topic, rec.Partition)
	switch {
	case known:
		in.heldApart = in.heldApart || first != id.Key.Key
	case rec.Offset < committed.At:
		in.idOfFile[today.Key] = id.Key.Key
	}
}

// retention returns how long a topic keeps its records, or will once it is created.
func (s *sampler) retention(ctx context.Context, topic string) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	described, err := s.admin.DescribeTopicConfigs(ctx, topic)
	if err == nil {
		err = described[0].Err
	}
	if errors.Is(err, kerr.UnknownTopicOrPartition) {
		return s.c.Topics.Create.RawRetention, nil
	} else if err != nil {
		return 0, fmt.Errorf("reading the settings of %s: %w", topic, err)
	}

	settings := map[string]string{}
	for _, c := range described[0].Configs {
		settings[c.Key] = c.MaybeValue()
	}
	ms, err := strconv.ParseInt(settings["retention.ms"], 10, 64)
	if err != nil || ms < 0 || ms > rules.MaxWindow.Milliseconds() || settings["cleanup.policy"] == "compact" {
		return math.MaxInt64, nil // a topic without a limit keeps its records for ever
	}
	return time.Duration(ms) * time.Millisecond, nil
}
