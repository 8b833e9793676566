package resume

import "dedupledger/ledger"

// FormerPartition is a raw partition that no longer exists, while its outputs or their mirrors do.
type FormerPartition struct {
	Key   ledger.PositionKey
	Epoch int32          // the latest leader epoch of its outputs
	Clean string         // the topic that has its deliveries now
	From  ledger.Outputs // the output partitions to read, each with its first offset
	// Expired holds the records whose deliveries retention may have deleted. It may be empty.
	Expired ledger.Range
}
