package clients

import (
	"context"
	"errors"
	"time"

	"github.com/sethvargo/go-retry"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/base/wait"
)

const coordinatorWait = 20 * time.Second

// GroupOffsets fetches a group's offsets and waits for its coordinator. A new cluster has none
// until the first such request has made it create __consumer_offsets.
func GroupOffsets(ctx context.Context, admin *kadm.Client, group string) (offsets kadm.OffsetResponses, err error) {
	err = retry.Do(ctx, wait.AtMost(coordinatorWait, retry.NewConstant(200*time.Millisecond)), func(ctx context.Context) error {
		offsets, err = admin.FetchOffsets(ctx, group)
		if errors.Is(err, kerr.CoordinatorNotAvailable) || errors.Is(err, kerr.CoordinatorLoadInProgress) || errors.Is(err, kerr.NotCoordinator) {
			return retry.RetryableError(err)
		}
		return err
	})
	return offsets, err
}
