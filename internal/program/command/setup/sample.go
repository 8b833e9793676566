package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/fetchbudget"
	"dedupledger/topics/msgkey"
)

// Bounds of a sample.
const (
	sampleOffsets      = 2000
	offsetsOfPartition = 50 // at least, however many partitions there are
	sampleBytes        = 128 << 20
)

// sample is what the latest records of a topic say about its scopes.
type sample struct {
	records  int
	scopes   map[topics.Scope]*scopeSample // that the records name
	filtered bool                          // the filter's group has an offset in the topic
}

// scopeSample counts the records of one scope.
type scopeSample struct {
	withID    int // have the ID of --key
	explicit  int // have a dedup-key header
	lacking   int // have neither
	documents int // get a key from their format today

	idOfFile  map[string]string // of the filtered records that are known by their content
	heldApart bool              // such a key joins two IDs
}

// Latest narrows the ranges of a topic's partitions to a sample at their ends.
func Latest(ranges []kafkarange.Range) {
	for i := range ranges {
		g := &ranges[i]
		g.From = max(g.From, g.To-max(offsetsOfPartition, sampleOffsets/int64(len(ranges))))
	}
}

// sampler reads samples with the login and the rules of a configuration.
type sampler struct {
	c       *config.Config
	client  *kgo.Client
	admin   *kadm.Client
	input   topics.Input
	keyer   rules.Keyer
	id      *msgkey.Chain        // of --key; nil without one
	offsets kadm.OffsetResponses // of the filter's group
}

func openSampler(ctx context.Context, c *config.Config, key Key) (s *sampler, err error) {
	s = &sampler{c: c}
	set, err := c.Rules()
	if err != nil {
		return nil, err
	}
	s.keyer = rules.NewKeyer(set)
	if s.input, err = topics.NewInput(scopeSources(c), c.Topics.HeaderNames); err != nil {
		return nil, err
	}
	if key.Extractor != "" {
		chain, err := key.chain()
		if err != nil {
			return nil, err
		}
		s.id = &chain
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

func (s *sampler) listTopics(ctx context.Context) (kadm.TopicDetails, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	existing, err := s.admin.ListTopics(ctx)
	if err != nil {
		return nil, fmt.Errorf("listing the topics: %w", err)
	}
	return existing, nil
}

// read returns an empty sample for a topic that does not exist.
func (s *sampler) read(ctx context.Context, topic string) (*sample, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	found := &sample{scopes: map[topics.Scope]*scopeSample{}, filtered: len(s.offsets[topic]) > 0}
	ranges, err := records.CommittedRanges(ctx, s.admin, clients.Principal(s.c.Kafka), topic)
	if errors.As(err, new(*records.UnknownTopicError)) {
		return found, nil
	} else if err != nil {
		return nil, err
	}

	Latest(ranges)
	reader, err := kafkarange.Open(ranges, kafkarange.Options{
		Client: slices.Concat(fetchbudget.New(0).Options(), s.options(), []kgo.Opt{
			kgo.FetchIsolationLevel(kgo.ReadCommitted()),
			kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), // retention may overtake the reader
		}),
	})
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	for size := 0; !reader.Done() && size < sampleBytes; {
		batch, err := reader.Poll(ctx)
		if err != nil {
			return nil, fmt.Errorf("reading the latest records of %s: %w", topic, err)
		}
		for _, rec := range batch {
			size += len(rec.Value)
			s.add(found, rec)
		}
	}
	return found, nil
}

func (s *sampler) add(to *sample, rec *kgo.Record) {
	to.records++
	scope, err := topics.ParseScope(string(s.input.Scope(rec)))
	if err != nil {
		return
	}
	if to.scopes[scope] == nil {
		to.scopes[scope] = &scopeSample{idOfFile: map[string]string{}}
	}
	if s.id != nil {
		s.count(to.scopes[scope], scope, rec)
	}
}

// count compares a record's key under today's rules with its ID.
func (s *sampler) count(in *scopeSample, scope topics.Scope, rec *kgo.Record) {
	header := func(name string, back int) ([]byte, bool) { return s.input.Lookup(rec, name, back) }
	today := s.keyer.Key(scope, rec.Value, header)
	id, code := s.id.Extract(&msgkey.Message{Value: rec.Value, Header: header})
	_, isExplicit := header(topics.HeaderKey, 0)

	if isExplicit {
		in.explicit++
	}
	if isDocument(&today, isExplicit) {
		in.documents++
	}
	if code != "" {
		if !isExplicit {
			in.lacking++
		}
		return
	}
	in.withID++

	if !docalias.IsFile(today.Key.Key) {
		return
	}
	first, known := in.idOfFile[today.Key.Key]
	committed, _ := s.offsets.Lookup(rec.Topic, rec.Partition)
	switch {
	case known:
		in.heldApart = in.heldApart || first != id.Key
	case rec.Offset < committed.At:
		in.idOfFile[today.Key.Key] = id.Key
	}
}

// isDocument reports whether a record's key comes from a format that the built-in rules know.
func isDocument(today *ledger.Keyed, isExplicit bool) bool {
	if today.Code != "" || today.Unkeyed || docalias.IsFile(today.Key.Key) {
		return false
	}
	if isExplicit {
		return ledger.IsDocumentKey(today.Key.Key) || slices.ContainsFunc(today.Aliases, ledger.IsDocumentKey)
	}
	return !strings.HasPrefix(today.Key.Key, msgkey.AS2+":")
}
