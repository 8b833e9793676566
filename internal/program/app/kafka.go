package app

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/feature/watch/monitor"
	"dedupledger/topics"
)

// awaitKafka waits for a broker and a raw topic. Missing ACLs fail the start (see
// ACLChecker.Fatal). Missing output topics do not: the filter blocks only the
// partitions that need them.
func (a *app) awaitKafka(ctx context.Context, r *topics.Router) error {
	// Retry here rather than in the client, so that failures are reported at once.
	opts := append(a.kafkaOptions(), kgo.ClientID("dedup-ledger-start"), kgo.RequestRetries(1))
	cl, err := kgo.NewClient(append(opts, a.ClientOptions...)...)
	if err != nil {
		return fmt.Errorf("preparing the Kafka client: %w", err)
	}
	a.cleanup.onStop("kafka", func(context.Context) error { cl.Close(); return nil })
	checker := monitor.NewACLChecker(cl, a.Config, r, func() int { return int(a.number.Load()) })
	newTopics := &monitor.NewTopics{Filtered: a.cold.FilteredTopics, Interval: rulesInterval}
	newTopics.Refresh(ctx)
	a.background(ctx, "new topics", newTopics.Run)
	checker.IsNew = newTopics.IsNew
	a.ready.SetNewTopics(newTopics.IsNew, checker.OnlyNewTopicsLackACLs)
	var found error
	err = a.ready.Retry(ctx, a.Log, "kafka", func(ctx context.Context) error {
		if err := checker.RequireRawTopic(ctx, a.Config.Kafka, a.Log); err != nil {
			return err
		}
		found = checker.Check(ctx)
		return clients.ExplainKafka(a.Config.Kafka, checker.Fatal(found))
	}, func(err error) bool {
		var lacking *acl.MissingError
		return !errors.As(err, &lacking) && !errors.Is(err, topics.ErrNoTopicIDs) && !connect.Permanent(err)
	})
	if err == nil {
		a.watchKafka(ctx, cl, checker, found)
	}
	return err
}

// kafkaOptions returns the options of a client whose refused connections show in
// /readyz.
func (a *app) kafkaOptions() []kgo.Opt {
	return append(clients.KafkaOptions(a.Config.Kafka), kgo.WithHooks(a.refusals))
}

// kafkaProblem is the kafka member of /readyz, or "" if all is well. refused is
// true if brokers refuse new connections.
func (a *app) kafkaProblem() (why string, refused bool) {
	outage, refusals := a.kafkaOutage.Reason(), a.refusals.Reason()
	if outage != "" && refusals != "" {
		return outage + "; " + refusals, true
	}
	return outage + refusals, refusals != ""
}
