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
	parts      map[oldFile]*partsFound
	// refused has the files for which raw got only a notice, which has another timestamp.
	refused map[[32]byte]bool
}

// oldFile is a file as its parts name it.
type oldFile struct {
	id        digest
	partition int32
	offset    int64
}

type partsFound struct {
	numbers   big.Int // a set
	missing   int
	delivered bool
}

// newMirroredFiles returns nil unless raw has an intake partition without a position.
func (s *Stores) newMirroredFiles(
	ctx context.Context, raw string, all []ledger.PartitionState, existing map[ledger.TopicID]string,
) (f *mirroredFiles, err error) {
	topic := s.Router.Intake(raw)
	if !slices.Contains(slices.Collect(maps.Values(existing)), topic) {
		return f, nil
	}
	partitions, err := s.partitionsOf(ctx, topic, all)
	if err != nil || allStarted(partitions) {
		return f, err
	}
	return &mirroredFiles{topic: topic, partitions: partitions, parts: map[oldFile]*partsFound{}, refused: map[[32]byte]bool{}}, nil
}

// digestOf leaves out the headers, because the stage changes some of them.
func (f *mirroredFiles) digestOf(content [32]byte, timestamp time.Time, key []byte) digest {
	if f.refused[content] {
		return digestOf(content, time.Time{}, nil, nil)
	}
	return digestOf(content, timestamp, key, nil)
}

func (f *mirroredFiles) addFile(rec *kgo.Record) copied {
	return copied{id: f.digestOf(sha256.Sum256(rec.Value), topics.RecordTime(rec), rec.Key)}
}

// addPart notes a raw record or an output, if it came from a file. payload and timestamp are the raw record's.
func (f *mirroredFiles) addPart(rec *kgo.Record, payload [32]byte, timestamp time.Time, delivered bool) {
	if f == nil {
		return
	}
	header := func(name string, back int) ([]byte, bool) { return topics.Nth(rec.Headers, name, back) }
	text, _ := header(split.HeaderOrigin, 0)
	origin, err := topics.ParseRecordAddress(string(text))
	if err != nil || !topics.Succeeds(f.topic, origin.Topic) || split.Number(header, split.HeaderParent) > 0 {
		return
	}
	content := contentOf(header, payload)
	if code, _ := header(split.HeaderRefused, 0); string(code) == split.CodeRejected {
		f.refused[content] = true
	}

	part, parts := split.PositionOf(header) // both are 0 for a whole file
	file := oldFile{id: f.digestOf(content, timestamp, rec.Key), partition: origin.Partition, offset: origin.Offset}
	found := f.parts[file]
	if found == nil {
		found = &partsFound{missing: max(parts, 1)}
		f.parts[file] = found
	}
	if found.numbers.Bit(part) == 0 {
		found.numbers.SetBit(&found.numbers, part, 1)
		found.missing--
	}
	found.delivered = found.delivered || delivered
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

func (f *mirroredFiles) match(expired int64) {
	if f == nil {
		return
	}
	for file, found := range f.parts {
		if c := f.partitions[file.partition]; c != nil && found.missing == 0 {
			c.traces = append(c.traces, trace{id: file.id, at: ledger.Position{Offset: file.offset}, delivered: found.delivered})
		}
	}
	for _, c := range f.partitions {
		c.match = matchCopies(c.records, c.traces, expired)
	}
}
