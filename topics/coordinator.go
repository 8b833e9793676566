package topics

// CoordinatorPartition returns the partition of Kafka's internal topic that stores
// a group or transactional ID: Java's String.hashCode without the sign bit, modulo
// count. count must be positive.
func CoordinatorPartition(name string, count int) int32 {
	var h int32
	for _, c := range []byte(name) { // assumes an ASCII name
		h = 31*h + int32(c)
	}
	return (h & 0x7fffffff) % int32(count) //nolint:gosec // a count of partitions
}
