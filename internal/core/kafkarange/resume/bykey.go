package resume

import (
	"dedupledger/ledger"
	"dedupledger/topics"
)

// outputByKeyUntil is the key of ByKeyUntil in a position's outputs of the clean topic.
const outputByKeyUntil int32 = -6

// Deliveries are the records that one raw partition sends to clean. They go to the partition of
// the same number. They go by key if clean lacks that one, or the partition counts were never equal.
type Deliveries struct {
	Raw, Clean string
	Partition  int32
}

// KeepNumber reports whether they went to the same number when the outputs were stored.
func (d Deliveries) KeepNumber(stored ledger.Outputs) bool {
	cleanHasIt := int64(d.Partition) < stored[d.Clean][ledger.OutputCount]
	return cleanHasIt && topics.KeepsPartition(stored, d.Raw, d.Clean)
}

// ByKeyUntil returns the raw offset before which they may have gone by key, or 0.
func (d Deliveries) ByKeyUntil(stored ledger.Outputs) int64 {
	return stored[d.Clean][outputByKeyUntil]
}

// NoteByKey raises ByKeyUntil to a raw offset.
func (d Deliveries) NoteByKey(outs ledger.Outputs, until int64) {
	if outs[d.Clean] != nil && until > d.ByKeyUntil(outs) {
		outs[d.Clean][outputByKeyUntil] = until
	}
}

// Carry keeps what a row knows of their partitions in outs, which will replace the row's outputs.
func (d Deliveries) Carry(row *ledger.PositionRow, outs ledger.Outputs) {
	topics.CarryKept(row.Outputs, outs, d.Raw, d.Clean)
	d.NoteByKey(outs, d.ByKeyUntil(row.Outputs))

	_, hasCounts := row.Outputs[d.Clean][ledger.OutputCount]
	if hasCounts && !d.KeepNumber(row.Outputs) {
		d.NoteByKey(outs, row.Decided.Offset)
	}
}
