package topics

import (
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

// Mirrors reports whether raw and its clean topic both replace those of an unretired position,
// as after a failover to a mirror. raw may then hold copies of records that have an output.
func (l *Layout) Mirrors(old *ledger.PartitionState, raw, clean string) bool {
	if old.Topic != raw || old.Retired {
		return false
	}
	rawID, rawExists := l.ID(raw)
	cleanID, cleanExists := l.ID(clean)
	return rawExists && rawID != old.Partition.Topic && cleanExists && old.Outputs.Replaced(clean, cleanID)
}

// ProducerHeaders returns the headers that a raw record and its output have in common.
func ProducerHeaders(rec *kgo.Record) []kgo.RecordHeader { return appendForeign(nil, rec.Headers) }
