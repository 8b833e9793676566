package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// A transaction that ends within stallTime, as those of the split stage do, is no finding.
const (
	stallTime = 3 * time.Second
	stallPoll = 100 * time.Millisecond
)

// stalledPartitions returns the partitions whose last stable offset stays behind the log end.
func stalledPartitions(ctx context.Context, adm *kadm.Client, ps []Partition) ([]Partition, error) {
	stalled := slices.DeleteFunc(slices.Clone(ps), func(p Partition) bool { return p.Stable >= p.End })
	for end := time.Now().Add(stallTime); len(stalled) > 0 && time.Now().Before(end); {
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-time.After(stallPoll):
		}

		var names []string
		for i := range stalled {
			names = append(names, stalled[i].Topic)
		}
		stable, err := adm.ListCommittedOffsets(ctx, slices.Compact(names)...)
		if err = errors.Join(err, stable.Error()); err != nil {
			return nil, fmt.Errorf("asking for the last stable offsets: %w", err)
		}
		stalled = slices.DeleteFunc(stalled, func(p Partition) bool { return stable[p.Topic][p.Number].Offset > p.Stable })
	}
	return stalled, nil
}

func judgeStalled(stalled []Partition) (fs Findings) {
	for i := range stalled {
		p := &stalled[i]
		fs.add(Warn, areaLag, "have the producer end it; docs/operator/runbook.md#pinned",
			"%s: a producer's open transaction holds back %s from offset %d on", p, counted(int(p.End-p.Stable), "offset"), p.Stable)
	}
	return fs
}
