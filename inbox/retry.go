package inbox

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Retried counts the dead letters of one [Runner.RetryDeadLetters].
type Retried struct{ Handled, Duplicate, Dead int }

// RetryDeadLetters passes this consumer's dead letters to the handler again, up to the
// topic's current end. Those that still fail are appended for the next call. It keeps its
// position in the group "CONSUMER.retry" and may run beside [Runner.Run].
func (r *Runner) RetryDeadLetters(ctx context.Context) (Retried, error) {
	cl, err := r.newClient(kgo.KeepControlRecords()) // a partition may end with one
	if err != nil {
		return Retried{}, err
	}
	defer cl.Close()
	w := r.newWorkers(0) // these records have failed before, so failures in a row are no sign of an outage
	defer w.close()
	pass := &retryPass{workers: w, client: cl, group: r.config.Consumer + ".retry", ends: map[int32]int64{}, counts: map[result]int{}}
	err = pass.assign(ctx)
	for err == nil && len(pass.ends) > 0 {
		err = pass.next(ctx)
	}
	if err != nil {
		err = fmt.Errorf("retrying the dead letters in %s: %w", r.config.DeadLetterTopic, err)
	}
	return Retried{pass.counts[resultHandled], pass.counts[resultDuplicate], pass.counts[resultDead]}, err
}

type retryPass struct {
	*workers
	client *kgo.Client
	group  string
	ends   map[int32]int64 // of the partitions not yet read to their end
	counts map[result]int
}

// assign starts each partition where the last pass stopped.
func (p *retryPass) assign(ctx context.Context) error {
	admin, topic := kadm.NewClient(p.client), p.config.DeadLetterTopic
	starts, err := listed(admin.ListStartOffsets(ctx, topic))
	if err != nil {
		return err
	}
	ends, err := listed(admin.ListCommittedOffsets(ctx, topic))
	if err != nil {
		return err
	}
	committed, err := admin.FetchOffsets(ctx, p.group)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return err
	}
	from := map[int32]kgo.Offset{}
	for partition, end := range ends[topic] {
		if start := max(starts[topic][partition].Offset, committed[topic][partition].At); start < end.Offset {
			from[partition], p.ends[partition] = kgo.NewOffset().At(start), end.Offset
		}
	}
	p.client.AddConsumePartitions(map[string]map[int32]kgo.Offset{topic: from})
	return nil
}

func (p *retryPass) next(ctx context.Context) error {
	fetches := p.client.PollRecords(ctx, pollRecords)
	if err := fetches.Err(); err != nil {
		return err
	}
	var offsets kadm.Offsets
	for letter := range fetches.RecordsAll() {
		end := p.ends[letter.Partition]
		if letter.Offset+1 >= end {
			delete(p.ends, letter.Partition)
		}
		if letter.Offset >= end {
			continue
		}
		if header(letter, headerConsumer) == p.config.Consumer {
			outcome, err := p.process(ctx, ctx, original(letter))
			if err != nil {
				return err
			}
			p.counts[outcome]++
		}
		offsets.AddOffset(letter.Topic, letter.Partition, letter.Offset+1, -1)
	}
	if len(offsets) == 0 {
		return nil
	}
	p.config.Logger.Info("inbox retried dead letters", "handled", p.counts[resultHandled], "dead", p.counts[resultDead])
	return kadm.NewClient(p.client).CommitAllOffsets(ctx, p.group, offsets)
}
