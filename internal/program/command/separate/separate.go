// Package separate implements `dedup topics separate`, for a raw topic whose tenants have shared
// one fixed scope, or whose entry has got another tenant or flow.
//
// The filter never looks for a key in another tenant's scope, and the ledger stores no record key.
// So the outputs tell whose each message was: keys.go imports the delivered keys into their own
// scopes, and held.go has the filter judge again what another tenant's message has held back.
package separate

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/fetchbudget"
	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/importer"
	"dedupledger/topics"
)

const recordTimeout = time.Minute

// Options are the inputs of Run.
type Options struct {
	Config   *config.Config
	Topic    string
	OldScope topics.Scope
	Scopes   []topics.Scope // of tenants that have no record left in the outputs
	DryRun   bool

	Progress func(step string, done, total int64)
	// Import is `dedup import` of a CSV file.
	Import func(context.Context, io.Reader) (*importer.Report, error)
	// ScopeOf returns the tenant:flow that the configuration gives a raw record.
	ScopeOf func(context.Context, *kgo.Record) (string, error)
	// LiveKeys visits the keys of a ledger scope whose windows have not ended.
	LiveKeys func(ctx context.Context, scope string, visit func(Key) error) error
}

// Key is a key with its window.
type Key struct {
	Key                string
	FirstSeen, Expires time.Time
}

// Report is the result of Run.
type Report struct {
	DryRun   bool  `json:"dryRun"`
	Scopes   int   `json:"scopes"`
	Imported int64 `json:"imported"`
	// Ownerless counts the keys whose delivery has left clean. Each scope gets them, until OwnerlessUntil.
	Ownerless      int64     `json:"ownerless"`
	OwnerlessUntil time.Time `json:"ownerlessUntil,omitzero"`
	// Resent has the raw addresses of the wrongly held records, and Obsolete those of them with a review item.
	Resent    []string    `json:"resent"`
	Obsolete  []string    `json:"obsolete"`
	Undecided []Undecided `json:"undecided"`

	Owners []string `json:"-"` // the scopes that the records name
}

// Undecided is a held record that needs a person.
type Undecided struct {
	Place string `json:"place"`
	Scope string `json:"scope"`
	Why   string `json:"why"`
}

// separation is the state of one run.
type separation struct {
	*Options
	router *topics.Router
	route  *topics.Route
	rules  *rules.Set
	kafka  *kgo.Client
	report Report

	scopes map[topics.Scope]bool // that the records name
	former formerScopes
	held   heldCopies
}

// Run can be repeated: the import skips known keys, and no record is appended twice.
func Run(ctx context.Context, o *Options) (*Report, error) {
	s := &separation{Options: o, scopes: map[topics.Scope]bool{}, held: newHeldCopies()}
	s.report = Report{DryRun: o.DryRun, Resent: []string{}, Obsolete: []string{}, Undecided: []Undecided{}}
	for _, scope := range o.Scopes {
		s.scopes[scope] = true
	}
	if err := s.open(); err != nil {
		return nil, err
	}
	defer s.kafka.Close()
	if err := s.findFormerScopes(ctx); err != nil {
		return nil, err
	}

	if err := s.noteAppended(ctx); err != nil {
		return nil, err
	}
	if err := s.noteAllHeld(ctx); err != nil {
		return nil, err
	}
	if err := s.importKeys(ctx); err != nil {
		return nil, err
	}
	s.report.Scopes = len(s.scopes)
	for scope := range s.scopes {
		s.report.Owners = append(s.report.Owners, scope.String())
	}
	err := s.resendHeld(ctx)
	return &s.report, err
}

func (s *separation) open() (err error) {
	c := s.Config
	if s.router, err = c.Router(); err != nil {
		return err
	}
	if s.route, err = s.router.Route(s.Topic); err != nil {
		return err
	}
	if s.rules, err = c.Rules(); err != nil {
		return err
	}

	const largestBatch = 1 << 30
	s.kafka, err = kgo.NewClient(append(s.clientOptions(), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.ProducerBatchMaxBytes(int32(min(c.Topics.MaxRecordBytes+topics.Overhead, largestBatch))), //nolint:gosec // bounded
		kgo.BrokerMaxWriteBytes(largestBatch))...)
	if err != nil {
		return fmt.Errorf("creating the Kafka client: %w", err)
	}
	return nil
}

func (s *separation) clientOptions() []kgo.Opt {
	return append(clients.KafkaOptions(s.Config.Kafka), kgo.ClientID("dedup-ledger-topics"))
}

// output is an output of the raw topic, with the scope that its record has today.
type output struct {
	topics.Output
	record *kgo.Record
	owner  topics.Scope
}

func (s *separation) rangesOf(ctx context.Context, topic string) ([]kafkarange.Range, error) {
	ranges, err := records.CommittedRanges(ctx, kadm.NewClient(s.kafka), clients.Principal(s.Config.Kafka), topic)
	return ranges, clients.ExplainKafka(s.Config.Kafka, err)
}

func (s *separation) eachRecord(ctx context.Context, ranges []kafkarange.Range, visit func(*kgo.Record) error) error {
	var done, total int64
	for _, g := range ranges {
		total += g.To - g.From
	}
	reading := kafkarange.Options{
		Client: slices.Concat(fetchbudget.New(0).Options(), s.clientOptions(), []kgo.Opt{kgo.FetchIsolationLevel(kgo.ReadCommitted())}),
	}

	return kafkarange.Each(ctx, ranges, reading, func(rec *kgo.Record) error {
		done++
		s.Progress("reading "+rec.Topic, done, total)
		return visit(rec)
	})
}

// eachOutput reads an output topic to its present end. It skips the outputs of other raw topics,
// and those without a key or without an owner.
func (s *separation) eachOutput(ctx context.Context, topic string, visit func(*output) error) error {
	ranges, err := s.rangesOf(ctx, topic)
	if err != nil {
		return err
	}
	return s.eachRecord(ctx, ranges, func(rec *kgo.Record) error {
		parsed, notOurs := topics.ReadOutput(rec)
		if notOurs != nil || parsed.Origin.Topic != s.Topic || !isKey(parsed.Key) {
			return nil //nolint:nilerr // another writer's record
		}
		owner, err := s.ownerOf(ctx, rec)
		if err != nil || owner == (topics.Scope{}) {
			s.noteOwnerless(&parsed)
			return err
		}
		s.scopes[owner] = true
		return visit(&output{Output: parsed, record: rec, owner: owner})
	})
}
