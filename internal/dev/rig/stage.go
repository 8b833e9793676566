package rig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/devservices"
	"dedupledger/topics"
)

// Stage is what the hubs of one benchmark share: the servers, the program and a folder.
type Stage struct {
	Services *devservices.Services
	Postgres *devservices.Postgres // set by StartPostgres; nil: that of Services
	Kafka    *kgo.Client           // produces to the partition that each record names
	Admin    *kadm.Client
	Dir      string
	Dedup    string // the path of the program to measure

	say func(format string, args ...any)
}

// NewStage starts the servers. If dedup is "", it first builds this checkout. say gets the progress.
func NewStage(ctx context.Context, dedup string, say func(format string, args ...any)) (*Stage, error) {
	s := &Stage{Dedup: dedup, say: say}
	if err := s.open(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Stage) open(ctx context.Context) (err error) {
	s.Dir, err = os.MkdirTemp("", "dedup-bench-")
	if err != nil {
		return fmt.Errorf("making a folder: %w", err)
	}
	if s.Dedup == "" {
		s.say("building the program")
		s.Dedup = filepath.Join(s.Dir, "dedup")
		if err := Build(ctx, s.Dedup); err != nil {
			return err
		}
	}

	s.Services, err = devservices.Start(ctx, devservices.Options{Progress: func(what string) { s.say("%s", what) }})
	if err != nil {
		return err
	}
	s.Kafka, err = kgo.NewClient(kgo.SeedBrokers(s.Services.KafkaBrokers...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.Lz4Compression()), kgo.MaxBufferedRecords(20_000))
	if err != nil {
		return fmt.Errorf("opening a Kafka client: %w", err)
	}
	s.Admin = kadm.NewClient(s.Kafka)
	return nil
}

// Close stops the servers that the stage has started, and removes its folder.
func (s *Stage) Close() (err error) {
	if s.Kafka != nil {
		s.Kafka.Close()
	}
	if s.Services != nil {
		err = s.Services.Close()
	}
	return errors.Join(err, os.RemoveAll(s.Dir))
}

// StartPostgres gives the stage a server with these settings. That of the tests has little memory.
func (s *Stage) StartPostgres(ctx context.Context, settings ...string) (err error) {
	s.Postgres, err = s.Services.StartPostgres(ctx, settings...)
	return err
}

// PostgresURL is that of the administrator of the stage's server.
func (s *Stage) PostgresURL() string {
	if s.Postgres != nil {
		return s.Postgres.URL()
	}
	return s.Services.PostgresURL
}

// CreateDatabase makes an empty one on the stage's server.
func (s *Stage) CreateDatabase(ctx context.Context, name string) (*devservices.Database, error) {
	if s.Postgres != nil {
		return s.Postgres.CreateDatabase(ctx, name)
	}
	return s.Services.CreateDatabase(ctx, name)
}

// DropDatabase also works after an interrupt. It only reports a failure, which spoils no figure.
func (s *Stage) DropDatabase(ctx context.Context, db *devservices.Database) {
	if err := db.Drop(context.WithoutCancel(ctx)); err != nil {
		s.say("a database was not removed: %v", err)
	}
}

// CreateTopic returns once the broker knows the new topic.
func (s *Stage) CreateTopic(ctx context.Context, name string, partitions int32) error {
	if _, err := s.Admin.CreateTopic(ctx, partitions, 1, nil, name); err != nil {
		return fmt.Errorf("making topic %s: %w", name, err)
	}
	return s.AwaitTopic(ctx, name, partitions)
}

// AwaitTopic waits for a topic that was made, because the broker answers before it knows it itself.
func (s *Stage) AwaitTopic(ctx context.Context, name string, partitions int32) error {
	err := Until(ctx, func() (bool, error) {
		l, err := topics.FetchLayout(ctx, s.Admin, name)
		return err == nil && l.Count(name) == partitions, nil
	})
	if err != nil {
		return fmt.Errorf("waiting for topic %s: %w", name, err)
	}
	return nil
}

// DropTopics is DropDatabase for topics.
func (s *Stage) DropTopics(ctx context.Context, names ...string) {
	answers, err := s.Admin.DeleteTopics(context.WithoutCancel(ctx), names...)
	for _, a := range answers {
		if !errors.Is(a.Err, kerr.UnknownTopicOrPartition) { // a run may end before it has made them
			err = errors.Join(err, a.Err)
		}
	}
	if err != nil {
		s.say("topics were not removed: %v", err)
	}
}

// Committed adds up a group's offsets. That is a count of records if no transaction has written them.
// It is 0 while the group is missing, or if Kafka does not answer.
func (s *Stage) Committed(ctx context.Context, group string) (n int64) {
	told, _ := s.Admin.FetchOffsets(ctx, group)
	told.Each(func(o kadm.OffsetResponse) { n += max(o.At, 0) })
	return n
}
