package admin

import (
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// behindError says that the topic has outputs which the ledger does not know, as after a restore.
type behindError struct {
	topic   string
	outputs int
	lost    []resume.FormerPartition
	expired []string // the partitions whose first unknown outputs retention may have deleted
}

func (e *behindError) Error() string {
	return fmt.Sprintf("%s: the database is older than the output topics: it lacks %d records, so their messages would be delivered again: "+
		"restore a newer backup, or add --recover to read their keys from the outputs first", e.topic, e.outputs)
}

// requireCurrentLedger returns a *behindError if an output lies beyond a decided offset.
func (f *findings) requireCurrentLedger() error {
	behind := &behindError{}
	for _, c := range f.inOrder() {
		if c.newer == 0 {
			continue
		}
		former := c.former(f.logs)
		behind.topic = c.state.Topic
		behind.outputs += c.newer
		behind.lost = append(behind.lost, former)
		if c.mayHaveExpired(&former, f.logs) {
			behind.expired = append(behind.expired, partitionName(c.state))
		}
	}
	if behind.outputs == 0 {
		return nil
	}
	return behind
}

// former says where a recovery finds the partition's outputs.
func (c *outcome) former(logs outputLogs) resume.FormerPartition {
	state := &c.state
	former := resume.FormerPartition{
		Key:   ledger.PositionKey{Partition: state.Partition, Topic: state.Topic, Group: state.Group},
		Epoch: max(c.epoch, state.D.Epoch), Clean: c.cleanSeen, From: ledger.Outputs{},
	}
	logs.starts.Each(func(start kadm.ListedOffset) {
		from, hasOutputs := c.known[start.Topic][start.Partition]
		// The search has read enough of clean, but perhaps not of the other topics.
		if !hasOutputs && !c.mayUse(start, len(logs.starts[start.Topic])) {
			return
		}
		if former.From[start.Topic] == nil {
			former.From[start.Topic] = map[int32]int64{}
		}
		former.From[start.Topic][start.Partition] = max(from, start.Offset)
	})
	return former
}

// mayUse reports whether outputs can have gone to a partition of a topic that now has count of them.
func (c *outcome) mayUse(output kadm.ListedOffset, count int) bool {
	outs := c.state.Outputs
	rawCount := outs[c.state.Topic][ledger.OutputCount]
	countsMatched := rawCount == outs[output.Topic][ledger.OutputCount]
	countsMatch := rawCount == int64(count)
	byNumber := countsMatched && countsMatch
	return !byNumber || output.Partition == c.state.Partition.Partition
}

// mayHaveExpired reports whether clean has lost records and has no delivery left from before the backup.
func (c *outcome) mayHaveExpired(former *resume.FormerPartition, logs outputLogs) bool {
	if len(c.earlier) > 0 {
		return false
	}
	for topic, partitions := range former.From {
		for n := range partitions {
			if topics.Succeeds(topic, c.clean) && logs.starts[topic][n].Offset > 0 {
				return true
			}
		}
	}
	return false
}

// recoverAndRetire can be repeated after a failure, because each batch raises the position.
func (s *Stores) recoverAndRetire(ctx context.Context, o Order, r Retirement, behind *behindError) (*Report, error) {
	if len(behind.expired) > 0 && !r.AcceptGap {
		return nil, fmt.Errorf("%s: clean may have lost deliveries that are newer than the database, and their resends would be NEW: "+
			"restore a newer backup, or add --accept-gap to go on without those keys", strings.Join(behind.expired, ", "))
	}
	if o.DryRun {
		text := fmt.Sprintf("would recover %d records from the outputs, and then be retired", behind.outputs)
		return &Report{DryRun: true, Done: true, Acts: []Act{{Partition: r.Topic, Text: text}}}, nil
	}
	recovered, err := s.Recover(ctx, behind.lost)
	if err != nil {
		return nil, fmt.Errorf("%s: recovering from the outputs, after %d records: %w", r.Topic, recovered, err)
	}
	return s.apply(ctx, "retire", o, func(ctx context.Context) (*plan, error) {
		p, err := s.planRetirement(ctx, r)
		if err != nil {
			return nil, err
		}
		p.acts = append([]Act{{Partition: r.Topic, Text: fmt.Sprintf("recovered %d records from the outputs", recovered)}}, p.acts...)
		if p.detail != nil {
			p.detail["recovered"] = recovered
		}
		return p, nil
	})
}
