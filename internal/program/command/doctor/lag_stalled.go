package doctor

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/feature/watch/health"
)

// stalledPartitions returns the partitions whose last stable offset stays behind the log end.
func stalledPartitions(ctx context.Context, adm *kadm.Client, ps []Partition) ([]Partition, error) {
	var stalls []health.Stall
	for i := range ps {
		if p := &ps[i]; p.Stable < p.End {
			stalls = append(stalls, p.stall())
		}
	}
	stalls, err := health.LastingStalls(ctx, adm, stalls)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(ps), func(p Partition) bool { return !slices.Contains(stalls, p.stall()) }), nil
}

func (p *Partition) stall() health.Stall {
	return health.Stall{Topic: p.Topic, Partition: p.Number, Stable: p.Stable, End: p.End}
}

func judgeStalled(stalled []Partition) (fs Findings) {
	for i := range stalled {
		p := &stalled[i]
		fs.add(Warn, areaLag, health.StallRepair,
			"%s: a producer's open transaction holds back %s from offset %d on", p, counted(int(p.End-p.Stable), "offset"), p.Stable)
	}
	return fs
}
