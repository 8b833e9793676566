package topics

// Partition returns the output partition of a raw record.
//
// With equal partition counts it is the raw partition. That preserves order, and a
// dead session's open transaction delays only its own partitions. Otherwise the
// key is hashed as by Kafka's default partitioner, so a scope stays in one
// partition. A record without a key is mapped by its raw partition, so redelivery
// is deterministic.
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
