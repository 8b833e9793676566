package inbox

import (
	"encoding/base64"
	"encoding/binary"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
)

const (
	progressPrefix = "dedup-inbox-1:"
	// maxProgressBytes stays below the broker's default offset.metadata.max.bytes, 4096, in base64.
	maxProgressBytes = 3000
)

// span is the offsets from from up to, but excluding, to.
type span struct{ from, to int64 }

// progress is a partition's commit. Keys run concurrently, so records after the first
// unfinished one may be finished. The commit's metadata lists them, or the next owner
// would repeat their dead letters and, under [Marks], their effects.
type progress struct {
	topic    kadm.TopicID
	offset   int64
	finished []span // ascending, and above offset
}

// metadata leaves out the spans that do not fit; their records are redelivered.
func (p progress) metadata() string {
	b, at := binary.AppendVarint(p.topic[:], p.offset), p.offset
	for _, s := range p.finished {
		if len(b) > maxProgressBytes {
			break
		}
		b, at = binary.AppendVarint(binary.AppendVarint(b, s.from-at), s.to-s.from), s.to
	}
	return progressPrefix + base64.RawStdEncoding.EncodeToString(b)
}

// parseProgress returns nothing for another program's metadata, or if someone has moved
// the offset and kept the metadata.
func parseProgress(offset int64, metadata string) progress {
	text, ours := strings.CutPrefix(metadata, progressPrefix)
	b, err := base64.RawStdEncoding.DecodeString(text)
	if !ours || err != nil || len(b) < len(kadm.TopicID{}) {
		return progress{}
	}
	p := progress{topic: kadm.TopicID(b), offset: offset}
	var numbers []int64
	for b = b[len(p.topic):]; len(b) > 0; {
		n, size := binary.Varint(b)
		if size <= 0 || n < 0 {
			return progress{}
		}
		numbers, b = append(numbers, n), b[size:]
	}
	if len(numbers)%2 == 0 || numbers[0] != offset {
		return progress{}
	}
	for i, at := 1, offset; i < len(numbers); i += 2 {
		from := at + numbers[i]
		at = from + numbers[i+1]
		p.finished = append(p.finished, span{from, at})
	}
	return p
}
