package admin

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Decision is what the coordinator wrote about a transaction in __transaction_state.
type Decision uint8

// Decisions.
const (
	Unknown   Decision = iota // compacted away, or ambiguous
	Committed                 // PrepareCommit or CompleteCommit
	Aborted                   // PrepareAbort, CompleteAbort or PrepareEpochFence
)

func (d Decision) String() string { return [...]string{"unknown", "committed", "aborted"}[d] }

// decisionOf finds the outcome of a producer epoch in a transactional ID's state log. With
// KIP-890 an epoch is one transaction, whose outcome carries the next epoch. Before it an
// epoch spans many transactions, and the outcome is known only if all agree.
func decisionOf(states []kmsg.TxnMetadataValue, producer int64, epoch int16) Decision {
	var all Decision
	open := false
	for i := range states {
		v := &states[i]
		if v.State == kmsg.TransactionStateOngoing {
			open = v.ProducerID == producer && v.ProducerEpoch == epoch
			continue
		}
		d := decided(v.State)
		if !open || d == Unknown {
			continue
		}
		if all != Unknown && all != d {
			return Unknown
		}
		all, open = d, false
	}
	return all
}

func decided(s kmsg.TransactionState) Decision {
	switch s {
	case kmsg.TransactionStatePrepareCommit, kmsg.TransactionStateCompleteCommit:
		return Committed
	case kmsg.TransactionStatePrepareAbort, kmsg.TransactionStateCompleteAbort, kmsg.TransactionStatePrepareEpochFence:
		return Aborted
	default:
		return Unknown
	}
}

// stateOf decodes a __transaction_state record. ok is false for other IDs and tombstones.
func stateOf(id string, key, value []byte) (v kmsg.TxnMetadataValue, ok bool, err error) {
	k := kmsg.NewTxnMetadataKey()
	if err := k.ReadFrom(key); err != nil || k.TransactionalID != id || value == nil {
		return v, false, nil //nolint:nilerr // skip key versions we cannot decode
	}
	if err := v.ReadFrom(value); err != nil {
		return v, false, fmt.Errorf("reading a state of transactional id %s: %w", id, err)
	}
	return v, true, nil
}
