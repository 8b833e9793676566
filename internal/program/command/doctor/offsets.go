package doctor

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/base/wait"
)

// stableOffsets asks again for the offsets that a transaction holds, for about a second. A
// healthy filter holds them during each commit.
func stableOffsets(ctx context.Context, fetch func() (kadm.OffsetResponses, error)) (kadm.OffsetResponses, error) {
	const tries, pause = 20, 50 * time.Millisecond
	offsets, err := fetch()
	for range tries {
		var held []kadm.OffsetResponse
		offsets.Each(func(o kadm.OffsetResponse) {
			if errors.Is(o.Err, kerr.UnstableOffsetCommit) {
				held = append(held, o)
			}
		})
		if err != nil || len(held) == 0 {
			break
		}
		if err := wait.For(ctx, pause); err != nil {
			return nil, err
		}
		var later kadm.OffsetResponses
		later, err = fetch()
		for _, o := range held {
			if now, found := later.Lookup(o.Topic, o.Partition); found {
				offsets[o.Topic][o.Partition] = now
			}
		}
	}
	return offsets, err
}
