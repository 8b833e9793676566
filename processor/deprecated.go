package processor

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
