package topics

import "dedupledger/ledger"

// Partition returns the output partition of a raw record.
//
// With equal partition counts it is the raw partition. That preserves order, and a
// dead session's open transaction delays only its own partitions. Otherwise the
// key is hashed as by Kafka's default partitioner, so a scope stays in one
// partition. A record without a key is mapped by its raw partition, so redelivery
// is deterministic. In clean, [KeepsPartition] takes precedence.
func Partition(key []byte, rawPartition, rawCount, outCount int32) int32 {
	switch {
	case rawCount == outCount || outCount < 1:
		return rawPartition
	case key == nil:
		return rawPartition % outCount
	default:
		return int32(murmur2(key)&0x7fffffff) % outCount
	}
}

// outputKept is the key, in a position's outputs of the clean topic, that remembers
// equal partition counts after they have changed.
const outputKept int32 = -4

// KeepsPartition reports whether a raw partition's records go to the clean partition of the
// same number whatever the counts are. stored are the outputs of its position.
//
// That holds once the counts have been equal. The producer's partitioner is unknown, so
// hashing after a change would move keys that stayed in their raw partition. A partition
// that has always been hashed goes on that way, for the same reason.
func KeepsPartition(stored ledger.Outputs, raw, clean string) bool {
	count := stored[clean][ledger.OutputCount]
	return stored[clean][outputKept] > 0 || count > 0 && count == stored[raw][ledger.OutputCount]
}

// CarryKept makes KeepsPartition true for outs if it is for stored.
func CarryKept(stored, outs ledger.Outputs, raw, clean string) {
	if outs[clean] != nil && KeepsPartition(stored, raw, clean) && !KeepsPartition(outs, raw, clean) {
		outs[clean][outputKept] = 1
	}
}

// murmur2 is the 32-bit hash of Kafka's clients: org.apache.kafka.common.utils
// Utils.murmur2, after Austin Appleby's MurmurHash2.
func murmur2(b []byte) uint32 {
	const m = 0x5bd1e995
	h := 0x9747b28c ^ uint32(len(b)) //nolint:gosec // as in the original; keys are short
	for ; len(b) >= 4; b = b[4:] {
		k := uint32(b[0]) | uint32(b[1])<<8 | uint32(b[2])<<16 | uint32(b[3])<<24
		k *= m
		k ^= k >> 24
		k *= m
		h = h*m ^ k
	}
	switch len(b) {
	case 3:
		h ^= uint32(b[2]) << 16
		fallthrough
	case 2:
		h ^= uint32(b[1]) << 8
		fallthrough
	case 1:
		h = (h ^ uint32(b[0])) * m
	}
	h = (h ^ h>>13) * m
	return h ^ h>>15
}
