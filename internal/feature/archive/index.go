package archive

import (
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math/bits"
	"slices"

	"github.com/parquet-go/parquet-go/bloom/xxhash"

	"dedupledger/internal/feature/archive/store"
)

// An index maps keys and payload hashes to files. With bloom filters alone, a search
// across tenants would open every file, and could not rule out a frozen one.
const (
	indexEntries = 1 << 21 // bounds the exporter's memory
	indexFiles   = 1 << 16
	slotBytes    = 8
	entryBytes   = 4
)

// isTerm reports whether a column is indexed.
func isTerm(kind, column string) bool {
	return kind != kindAction && (column == "key" || column == "row_key" || column == "envelope" || column == "payload_sha256" || column == "file_hash")
}

// index holds 48 bits of each term's hash, followed by 16 bits of its file's number.
type index []uint64

func (x *index) add(term []byte, file int) {
	*x = append(*x, xxhash.Sum64(term)&^0xffff|uint64(file)) //nolint:gosec // below indexFiles
}

// bucketBits gives buckets of at most 128 entries on average.
func bucketBits(entries int64) int { return bits.Len64(uint64(entries / 128)) } //nolint:gosec // a count

// encode sorts x in place.
//
//nolint:gosec // an entry is the low 32 bits, and an index has a few megabytes
func (x index) encode() (data []byte, entries int64) {
	slices.Sort(x)
	x = slices.Compact(x)
	entries = int64(len(x))
	be, width := binary.BigEndian, bucketBits(entries)
	directory := slotBytes<<width + 4
	data = make([]byte, directory, directory+entryBytes*len(x))
	for bucket := range uint64(1) << width {
		start := len(data)
		for ; len(x) > 0 && x[0]>>(64-width) == bucket; x = x[1:] {
			data = be.AppendUint32(data, uint32(x[0]))
		}
		be.PutUint32(data[bucket*slotBytes:], uint32(start))
		be.PutUint32(data[bucket*slotBytes+4:], crc32.ChecksumIEEE(data[start:]))
	}
	be.PutUint32(data[directory-4:], uint32(len(data)))
	return data, entries
}

// probe returns the ordinals of the files that may hold term. It makes two ranged reads.
//
//nolint:gosec // bit fields of a hash
func probe(ctx context.Context, s store.Store, x *entry, term []byte) (ordinals []int, err error) {
	be, hash, name := binary.BigEndian, xxhash.Sum64(term), x.name(x.Month)
	slot, err := s.Get(ctx, name, int64(hash>>(64-bucketBits(x.Rows)))*slotBytes, slotBytes+4)
	if err != nil {
		return nil, err
	}
	var bucket []byte
	start, end := int64(be.Uint32(slot)), int64(be.Uint32(slot[slotBytes:]))
	if start < end && end <= x.Bytes {
		if bucket, err = s.Get(ctx, name, start, end-start); err != nil {
			return nil, err
		}
	}
	if start == 0 || crc32.ChecksumIEEE(bucket) != be.Uint32(slot[4:]) {
		return nil, fmt.Errorf("%s is damaged: a checksum does not match", name)
	}
	for ; len(bucket) >= entryBytes; bucket = bucket[entryBytes:] {
		if be.Uint16(bucket) == uint16(hash>>16) {
			ordinals = append(ordinals, x.First+int(be.Uint16(bucket[2:])))
		}
	}
	return ordinals, nil
}
