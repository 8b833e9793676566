package ledger

import (
	"context"
	"errors"
)

// Fact is the former name of [CacheEntry].
//
// Deprecated: Use CacheEntry.
type Fact = CacheEntry

// FactsOf is the former name of [CacheEntriesOf].
//
// Deprecated: Use CacheEntriesOf.
func FactsOf(registrations []Registration, results []Result) []CacheEntry {
	return CacheEntriesOf(registrations, results)
}

// Witness is the former name of [CacheMismatch].
//
// Deprecated: Use CacheMismatch.
type Witness = CacheMismatch

// WitnessCounter is the former name of [MismatchCounter].
//
// Deprecated: Use MismatchCounter.
type WitnessCounter = MismatchCounter

// Rememberer is the former name of [CacheWriter].
//
// Deprecated: Use CacheWriter.
type Rememberer = CacheWriter

// Recaller is the former name of [CacheReader].
//
// Deprecated: Use CacheReader.
type Recaller = CacheReader

// Remembered is the former name of [CacheBatch].
//
// Deprecated: Use CacheBatch.
type Remembered = CacheBatch

// MayRecall is the former name of [MayUseCache].
//
// Deprecated: Use MayUseCache.
func MayRecall(c *Request) bool {
	return MayUseCache(c)
}

// Claim is the former name of [FencingToken].
//
// Deprecated: Use FencingToken.
type Claim = FencingToken

// NewClaim is the former name of [NewFencingToken].
//
// Deprecated: Use NewFencingToken.
func NewClaim() FencingToken {
	return NewFencingToken()
}

// ErrClaimLost is the former name of [ErrFenced].
//
// Deprecated: Use ErrFenced.
var ErrClaimLost = ErrFenced

// Lesson is the former name of [RecoveryBatch].
//
// Deprecated: Use RecoveryBatch.
type Lesson = RecoveryBatch

// Learned is the former name of [RecoveredOutput].
//
// Deprecated: Use RecoveredOutput.
type Learned = RecoveredOutput

// Standing is the former name of [PartitionState].
//
// Deprecated: Use PartitionState.
type Standing = PartitionState

// Bid is the former name of [Reservation].
//
// Deprecated: Use Reservation.
type Bid = Reservation

// Awarded is the former name of [ReservationResult].
//
// Deprecated: Use ReservationResult.
type Awarded = ReservationResult

// Ticket is the former name of [StreamEntryID].
//
// Deprecated: Use StreamEntryID.
type Ticket = StreamEntryID

// Gatherer is the former name of [Batcher].
//
// Deprecated: Use Batcher.
type Gatherer = Batcher

// GatherConfig is the former name of [BatcherConfig].
//
// Deprecated: Use BatcherConfig.
type GatherConfig = BatcherConfig

// NewGatherer is the former name of [NewBatcher].
//
// Deprecated: Use NewBatcher.
func NewGatherer(cfg BatcherConfig) *Batcher {
	return NewBatcher(cfg)
}

// Call is the former name of [Request].
//
// Deprecated: Use Request.
type Call = Request

// Called is the former name of [RequestResult].
//
// Deprecated: Use RequestResult.
type Called = RequestResult

// CallAnswer is the former name of [Response].
//
// Deprecated: Use Response.
type CallAnswer = Response

// Asker is the former name of [Querier].
//
// Deprecated: Use Querier.
type Asker = Querier

// Gate is the former name of [Ingress].
//
// Deprecated: Use Ingress.
type Gate = Ingress

// GateKafka is the former name of [IngressKafka].
//
// Deprecated: Use IngressKafka.
const GateKafka = IngressKafka

// GateAPI is the former name of [IngressAPI].
//
// Deprecated: Use IngressAPI.
const GateAPI = IngressAPI

// GateImport is the former name of [IngressImport].
//
// Deprecated: Use IngressImport.
const GateImport = IngressImport

// Act is the former name of [AuditEvent].
//
// Deprecated: Use AuditEvent.
type Act = AuditEvent

// Acts is the former name of [AuditEvents].
//
// Deprecated: Use AuditEvents.
type Acts = AuditEvents

// Place is the former name of [RecordAddress].
//
// Deprecated: Use RecordAddress.
type Place = RecordAddress

// LookOut is the former name of [LoopMonitorState].
//
// Deprecated: Use LoopMonitorState.
type LookOut = LoopMonitorState

// Stretch is the former name of [PageRange].
//
// Deprecated: Use PageRange.
type Stretch = PageRange

// Graves is the former name of [HotCaller.PendingTombstones].
//
// Deprecated: Use PendingTombstones.
func (h *HotCaller) Graves() int {
	return h.PendingTombstones()
}

// GravesDropped is the former name of [HotCaller.DroppedTombstones].
//
// Deprecated: Use DroppedTombstones.
func (h *HotCaller) GravesDropped() int64 {
	return h.DroppedTombstones()
}

// PartitionCache is an optional part of a cache that lists the partitions with entries.
//
// Deprecated: The filter needs no such list. It looks up every batch with [CacheLookup].
type PartitionCache interface {
	// NotePartitions adds to the set of partitions that may have entries, and returns the set.
	// After an error, the caller must look up its keys.
	NotePartitions(ctx context.Context, add []Partition) ([]Partition, error)
}

// NotePartitions returns errors.ErrUnsupported unless the cache keeps such a list.
//
// Deprecated: Use [Tiers.Lookup].
func (t *Tiers) NotePartitions(ctx context.Context, add []Partition) ([]Partition, error) {
	if cache, ok := t.cfg.Hot.(PartitionCache); ok {
		return cache.NotePartitions(ctx, add)
	}
	return nil, errors.ErrUnsupported
}
