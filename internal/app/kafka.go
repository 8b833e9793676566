package app

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/connect"
	"dedupledger/internal/connect/clients"
	"dedupledger/internal/monitor"
	"dedupledger/topics"
	"dedupledger/topics/acl"
)

// awaitKafka waits until a broker answers and a raw topic exists. A right that is
// missing ends the start with the command that grants it, unless it is on a topic
// of a single tenant or flow (endsStart). A raw topic whose
// outputs are missing is not waited for here: the filter holds its partitions,
// with the command that makes them, and filters the others.
func (a *app) awaitKafka(ctx context.Context, r *topics.Router) error {
	// What fails is said at once and tried again here, not in the client.
	opts := append(a.kafkaOptions(), kgo.ClientID("dedup-ledger-start"), kgo.RequestRetries(1))
	cl, err := kgo.NewClient(append(opts, a.ClientOptions...)...)
	if err != nil {
		return fmt.Errorf("preparing the Kafka client: %w", err)
	}
	a.cleanup.onStop("kafka", func(context.Context) error { cl.Close(); return nil })
	look := monitor.NewACLChecker(cl, a.Config, r, func() int { return int(a.number.Load()) })
	var found error
	err = a.ready.Retry(ctx, a.Log, "kafka", func(ctx context.Context) error {
		if err := look.RequireRawTopic(ctx, a.Config.Kafka, a.Log); err != nil {
			return err
		}
		found = look.Check(ctx)
		return look.Fatal(found)
	}, func(err error) bool {
		var lacking *acl.MissingError
		return !errors.As(err, &lacking) && !connect.Permanent(err)
	})
	if err == nil {
		a.watchKafka(ctx, cl, look, found)
	}
	return err
}

// kafkaOptions are KafkaOptions of a client that the filter watches.
func (a *app) kafkaOptions() []kgo.Opt {
	return append(clients.KafkaOptions(a.Config.Kafka), kgo.WithHooks(a.admission))
}
