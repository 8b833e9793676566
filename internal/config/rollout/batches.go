package rollout

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/rules"
)

// batchDays is how long a flow counts as getting batches after its last one.
const batchDays = 7

// BatchFinder returns each tenant:flow on which a batch has passed whole within a period.
type BatchFinder func(ctx context.Context, within time.Duration) ([]string, error)

// scopesWithRawBatches returns the scopes whose batches a move to key version 10 would make dead letters.
// theirs are the active rules.
func (o *ActivateOptions) scopesWithRawBatches(ctx context.Context, set *rules.Set, theirs rules.KeyRules) ([]string, error) {
	version, err := theirs.Version()
	staysOrIsPast := o.KeepVersion || err != nil || version >= msgkey.Version10
	if o.Batches == nil || o.Force || staysOrIsPast || !set.Preset().Hub || !set.Preset().Splits {
		return nil, nil
	}

	scopes, err := o.Batches(ctx, batchDays*24*time.Hour)
	return slices.DeleteFunc(scopes, func(scope string) bool {
		flow, known := set.At(msgkey.Version10).Flow(scope)
		return !known || !flow.SplitsBatches()
	}), err
}

// atVersion9 returns the rules that an activation of m stores while there are such scopes.
func (m *KeyRules) atVersion9(theirs rules.KeyRules) (*KeyRules, error) {
	older := &m.older[msgkey.Version9-msgkey.Version1]
	kept, err := m.with(older.withFormatsOf(theirs).definition)
	return &kept, err
}

// Unfinished returns an error if the activation leaves out the move to the latest key version.
func (a *Activation) Unfinished() error {
	if len(a.RawBatches) == 0 {
		return nil
	}
	return errors.New("only the move to key version 10 is left out; give --keep-key-version to ask for no move")
}

func (a *Activation) printRawBatches(w io.Writer) {
	if len(a.RawBatches) == 0 {
		return
	}
	_, _ = fmt.Fprintf(w, "warning: the ledger does not move beyond key version 9, because batches of %s have bypassed the split stage in the last %d days.\n"+
		"Version 10 makes such a batch a dead letter. Have the gateways write to the intake topics, and activate again with --force, or after %d days.\n"+
		"A flow whose batches must stay whole needs message_level: interchange.\n", someOf(a.RawBatches), batchDays, batchDays)
}
