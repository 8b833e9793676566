// Package testtopic creates Kafka topics for tests.
package testtopic

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/dev/hung"
)

// Create is kadm's CreateTopic, and then waits until each partition's leader serves it. The
// controller answers before the brokers know the topic.
func Create(ctx context.Context, admin *kadm.Client, partitions int32, replicas int16, settings map[string]*string, name string) (kadm.CreateTopicResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, hung.Limit)
	defer cancel()
	made, err := admin.CreateTopic(ctx, partitions, replicas, settings, name)
	if err != nil {
		return made, fmt.Errorf("creating topic %s: %w", name, err)
	}
	var last error
	if err := wait.Until(ctx, 20*time.Millisecond, func() (bool, error) {
		last = served(ctx, admin, made)
		return last == nil, nil
	}); err != nil {
		return made, fmt.Errorf("topic %s is not served: %w", name, errors.Join(err, last))
	}
	return made, nil
}

func served(ctx context.Context, admin *kadm.Client, made kadm.CreateTopicResponse) error {
	// Asking for the operations bypasses the client's metadata cache, and refreshes it.
	listed, err := admin.ListTopics(kadm.WithAuthorizedOps(ctx), made.Topic)
	if err := errors.Join(err, listed.Error()); err != nil {
		return err
	}
	if id := listed[made.Topic].ID; id != made.ID && id != (kadm.TopicID{}) { // some brokers report none
		return errors.New("the broker still has a deleted topic of that name")
	}
	ends, err := admin.ListEndOffsets(ctx, made.Topic)
	return errors.Join(err, ends.Error())
}
