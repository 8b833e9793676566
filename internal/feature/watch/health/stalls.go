package health

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/client"
	"dedupledger/internal/base/wait"
)

// A transaction that ends within stallTime, as those of the split stage do, is no finding.
const (
	stallTime = 3 * time.Second
	stallPoll = 100 * time.Millisecond
)

// StallRepair is the repair of a Stall.
const StallRepair = "have the producer end it; docs/operator/runbook.md#pinned"

// Stall is a partition whose offsets from Stable to End lie behind a producer's open transaction.
type Stall struct {
	Topic       string
	Partition   int32
	Stable, End int64
}

// LastingStalls waits a moment, and returns the stalls whose last stable offset has not moved.
func LastingStalls(ctx context.Context, adm *kadm.Client, stalls []Stall) ([]Stall, error) {
	for end := time.Now().Add(stallTime); len(stalls) > 0 && time.Now().Before(end); {
		if err := wait.For(ctx, stallPoll); err != nil {
			return nil, err
		}

		var names []string
		for _, s := range stalls {
			names = append(names, s.Topic)
		}
		stable, err := adm.ListCommittedOffsets(ctx, slices.Compact(names)...)
		if err = errors.Join(err, stable.Error()); err != nil {
			return nil, fmt.Errorf("asking for the last stable offsets: %w", err)
		}
		stalls = slices.DeleteFunc(stalls, func(s Stall) bool { return stable[s.Topic][s.Partition].Offset > s.Stable })
	}
	return stalls, nil
}

// findStalls waits only for transactions that the last look has not found.
func (in *Installation) findStalls(ctx context.Context, raw []string) ([]Stall, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), kafkaTimeout) // the wait would use up the look's time
	defer cancel()
	ends, endErr := in.Kafka.ListEndOffsets(ctx, raw...)
	stable, stableErr := in.Kafka.ListCommittedOffsets(ctx, raw...)
	if err := errors.Join(endErr, stableErr, ends.Error(), stable.Error()); err != nil {
		return nil, fmt.Errorf("listing offsets: %w", err)
	}

	var known, fresh []Stall
	ends.Each(func(end kadm.ListedOffset) {
		s := Stall{Topic: end.Topic, Partition: end.Partition, Stable: stable[end.Topic][end.Partition].Offset, End: end.Offset}
		isSame := func(was Stall) bool {
			return was.Topic == s.Topic && was.Partition == s.Partition && was.Stable == s.Stable
		}
		switch {
		case s.Stable >= s.End:
		case slices.ContainsFunc(in.stalls, isSame):
			known = append(known, s)
		default:
			fresh = append(fresh, s)
		}
	})
	fresh, err := LastingStalls(ctx, in.Kafka, fresh)
	in.stalls = slices.Concat(known, fresh)
	return in.stalls, err
}

// addStalls reports the offsets that no filter can read yet, and counts them as lag.
func (in *Installation) addStalls(ctx context.Context, fs *findings, raw []string, lag []client.TopicLag) {
	stalls, err := in.findStalls(ctx, raw)
	if err != nil {
		fs.add(client.LevelWarn, areaLag, "Unknown whether a transaction holds back records: "+err.Error())
	}
	if len(stalls) == 0 {
		return
	}

	var names []string
	for _, s := range stalls {
		lag[slices.Index(raw, s.Topic)].Offsets += s.End - s.Stable
		names = append(names, fmt.Sprintf("%s/%d from offset %d on", s.Topic, s.Partition, s.Stable))
	}
	slices.Sort(names)
	fs.fix(client.LevelWarn, areaLag, "A producer's open transaction holds back "+someOf(names), StallRepair)
}

// someOf lists up to maxNamed partitions.
func someOf(names []string) string {
	if len(names) > maxNamed {
		return fmt.Sprintf("%s, %d more", strings.Join(names[:maxNamed], ", "), len(names)-maxNamed)
	}
	return strings.Join(names, ", ")
}
