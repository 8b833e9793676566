package processor

import (
	"context"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
)

// Again is the former name of [Evaluator].
//
// Deprecated: Use [Evaluator].
type Again = Evaluator

// Picture is the former name of [Snapshot].
//
// Deprecated: Use [Snapshot].
type Picture = Snapshot

// Standing is the former name of [PartitionState].
//
// Deprecated: Use [PartitionState].
type Standing = PartitionState

// Held is the former name of [BlockedPartition].
//
// Deprecated: Use [BlockedPartition].
type Held = BlockedPartition

// Memory is the former name of [Cache].
//
// Deprecated: Use [Cache].
type Memory = Cache

// Rights is the former name of [Privileges].
//
// Deprecated: Use [Privileges].
type Rights = Privileges

// Stand is the former name of [Snapshot.State].
//
// Deprecated: Use [Snapshot.State].
func (p *Snapshot) Stand() PartitionState { return p.State() }

// SyncedLister is an optional part of Positions.
//
// Deprecated: The processor does not call it. It looks up every batch in the cache.
type SyncedLister interface {
	// SyncedPartitions lists the partitions that have a position. server is the server's ID if
	// no position awaits a recovery, and otherwise "".
	SyncedPartitions(ctx context.Context) (server string, all []ledger.Partition, err error)
}

// VersionedKeyer is an optional part of Keyer.
//
// Deprecated: The processor does not call it. It looks up every batch in the cache.
type VersionedKeyer interface {
	// Version returns the ledger's key version.
	Version() msgkey.Version
}
