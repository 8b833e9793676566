package admin

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"math/big"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// mirroredFiles is a mirrored intake topic. A file need not be split again if this cluster has
// each of its parts, in raw or as an output.
type mirroredFiles struct {
	topic      string
	partitions map[int32]*copies
	partial    map[int32]*incompleteFiles // by partition
	// refused has the files for which raw got only a notice, which has another timestamp.
	refused map[[32]byte]bool
}

// incompleteFiles has the files of which some parts were found. A complete one becomes a trace.
type incompleteFiles struct {
	files map[oldFile]*partsFound
	floor int64 // that of the traces when older files were last dropped
}

// oldFile is a file as its parts name it.
type oldFile struct {
	id     digest
	offset int64
}

type partsFound struct {
	trace
	numbers big.Int // a set
	missing int
}

// partPlace says where a part was found.
type partPlace int

const (
	inRaw partPlace = iota
	inClean
	heldBack // in duplicates or dead-letter
)

// newMirroredFiles returns nil unless the raw topic has an intake partition without a position.
func (s *Stores) newMirroredFiles(ctx context.Context, m *mirror, in *inventory, keep int) (f *mirroredFiles, err error) {
	topic := s.Router.Intake(m.route.Raw)
	if !slices.Contains(slices.Collect(maps.Values(in.existing)), topic) {
		return f, nil
	}
	partitions, err := s.partitionsOf(ctx, topic, in, keep)
	if err != nil || allStarted(partitions) {
		return f, err
	}

	f = &mirroredFiles{topic: topic, partitions: partitions, partial: map[int32]*incompleteFiles{}, refused: map[[32]byte]bool{}}
	for n, c := range partitions {
		f.partial[n] = &incompleteFiles{files: map[oldFile]*partsFound{}}
		if splitsByKey(len(partitions), len(m.raw)) {
			c.spreadByKey()
		}
	}
	return f, nil
}

// digestOf leaves out the headers, because the stage changes some of them.
func (f *mirroredFiles) digestOf(content [32]byte, timestamp time.Time, key []byte) digest {
	if f.refused[content] {
		return digestOf(content, time.Time{}, nil, nil)
	}
	return digestOf(content, timestamp, key, nil)
}

func (f *mirroredFiles) describeFile(rec *kgo.Record) copied {
	return copied{isFile: true, id: f.digestOf(sha256.Sum256(rec.Value), topics.RecordTime(rec), rec.Key)}
}

// addPart notes a raw record or an output, if it came from a file. payload and timestamp are the raw record's.
func (f *mirroredFiles) addPart(rec *kgo.Record, payload [32]byte, timestamp time.Time, where partPlace) {
	if f == nil {
		return
	}
	header := func(name string, back int) ([]byte, bool) { return topics.Nth(rec.Headers, name, back) }
	text, _ := header(split.HeaderOrigin, 0)
	origin, err := topics.ParseRecordAddress(string(text))
	if err != nil || !topics.Succeeds(f.topic, origin.Topic) || split.Number(header, split.HeaderParent) > 0 {
		return
	}
	c := f.partitions[origin.Partition]
	if c == nil {
		return
	}
	content := contentOf(header, payload)
	if code, _ := header(split.HeaderRefused, 0); string(code) == split.CodeRejected {
		f.refused[content] = true
	}

	file := trace{
		id: f.digestOf(content, timestamp, rec.Key), at: place{offset: origin.Offset}, millis: timestamp.UnixMilli(),
		delivered: where != heldBack, inOrder: where == inRaw && !c.byKey,
	}
	part, parts := split.PositionOf(header) // both are 0 for a whole file
	f.partial[origin.Partition].add(&c.traces, file, part, max(parts, 1))
}

// add notes one part of a file, and adds the file to complete once it has all.
func (in *incompleteFiles) add(complete *traces, file trace, part, parts int) {
	if complete.drops(file) {
		return
	}
	if in.floor != complete.floor {
		in.floor = complete.floor
		maps.DeleteFunc(in.files, func(_ oldFile, found *partsFound) bool { return complete.drops(found.trace) })
	}

	key := oldFile{id: file.id, offset: file.at.offset}
	found := in.files[key]
	if found == nil {
		found = &partsFound{trace: file, missing: parts}
		in.files[key] = found
	}
	found.delivered = found.delivered || file.delivered
	found.inOrder = found.inOrder || file.inOrder
	if found.numbers.Bit(part) == 0 {
		found.numbers.SetBit(&found.numbers, part, 1)
		found.missing--
	}

	if found.missing == 0 {
		complete.add(found.trace)
		delete(in.files, key)
	}
}

// contentOf returns the hash of a record's file. A file that was not cut is its own payload.
func contentOf(header split.Lookup, payload [32]byte) [32]byte {
	text, _ := header(split.HeaderSHA256, 0)
	sum, err := hex.DecodeString(string(text))
	if err != nil || len(sum) != len(payload) {
		return payload
	}
	return [32]byte(sum)
}

// hasAllSplit reports whether an intake partition has every file that the old one is known to have split.
func (c *copies) hasAllSplit(old *ledger.PartitionState) bool {
	if c.last == nil {
		return old.Committed.Offset == 0 && len(c.traces.all) == 0
	}
	lacksLater := slices.ContainsFunc(c.traces.all, func(t trace) bool { return !t.paired && t.millis >= c.last.millis })
	return !lacksLater && c.last.at.offset+1 >= old.Committed.Offset
}
