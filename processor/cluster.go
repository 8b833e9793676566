package processor

import (
	"context"
	"maps"
	"slices"
	"sort"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// cluster asks Kafka for offsets and leader epochs. It has no state, so any goroutine may use it.
type cluster struct {
	*env
}

// groupOffsets omits partitions with an open transaction, whose offsets are about to change.
func (c *cluster) groupOffsets(ctx context.Context, parts []*part) (map[*part]groupOffset, error) {
	names := make(map[ledger.Partition]string, len(parts))
	for _, p := range parts {
		names[p.id] = p.topic
	}
	offsets, err := resume.Offsets(ctx, c.kafka.gts.Client(), c.cfg.Group, names)
	out := make(map[*part]groupOffset, len(parts))
	for _, p := range parts {
		if o, stable := offsets[p.id]; stable {
			out[p] = judgeOffset(c.cfg.Ledger.ID, p.id.Topic, o.At, o.LeaderEpoch, o.Metadata)
		}
	}
	return out, err
}

// judgeOffset checks whether the filter committed this offset. A reset by another
// tool erases the marker or leaves it naming a different offset.
func judgeOffset(ledgerID uuid.UUID, topic ledger.TopicID, offset int64, epoch int32, metadata string) groupOffset {
	if offset < 0 {
		return groupOffset{}
	}
	g := groupOffset{found: true, at: ledger.Position{Epoch: epoch, Offset: offset}, marked: topics.Marked(metadata)}
	g.other = topics.OfOtherLedger(ledgerID, metadata)
	g.seq, g.ours = topics.Exact(ledgerID, topic, offset, epoch, metadata)
	return g
}

// bounds are the log start and end of raw partitions.
type bounds struct{ resume.Bounds }

func (c *cluster) rawBounds(ctx context.Context, parts []*part) (bounds, error) {
	b, err := resume.ListBounds(ctx, c.kafka.adm, topicNames(parts)...)
	return bounds{b}, err
}

func topicNames(parts []*part) []string {
	set := map[string]bool{}
	for _, p := range parts {
		set[p.topic] = true
	}
	return slices.Sorted(maps.Keys(set))
}

// of is the log start and end of one partition.
func (b bounds) of(p *part) (start, end kadm.ListedOffset, err error) {
	return b.Of(p.topic, p.partition)
}

// resolve clamps an offset into [log start, end] and gives it the epoch of the
// record before it: no position is ever stored with an unknown epoch.
func (c *cluster) resolve(ctx context.Context, p *part, offset int64, b bounds) (ledger.Position, error) {
	start, end, err := b.of(p)
	if err != nil {
		return ledger.Position{}, err
	}
	return resume.Resolve(ctx, c.kafka.adm, min(max(offset, start.Offset), end.Offset), start, end)
}

// epochEnds lists leader epochs with their end offsets, in ascending order.
type epochEnds []ledger.Position

// at is the epoch of the record at offset.
func (es epochEnds) at(offset int64) int32 {
	i := sort.Search(len(es), func(i int) bool { return es[i].Offset > offset })
	if i == len(es) {
		i--
	}
	if i < 0 {
		return 0
	}
	return es[i].Epoch
}

// epochs fetches the end offset of each epoch up to last, skipping empty epochs.
func (c *cluster) epochs(ctx context.Context, p *part, last int32) (epochEnds, error) {
	var es epochEnds
	for e := last; e >= 0; {
		end, known, err := resume.EpochEnd(ctx, c.kafka.adm, p.topic, p.partition, e)
		if err != nil {
			return nil, err
		}
		if !known {
			break
		}
		es = append(es, end)
		e = end.Epoch - 1
	}
	sort.Slice(es, func(i, j int) bool { return es[i].Less(es[j]) })
	if len(es) == 0 {
		es = epochEnds{{Epoch: max(last, 0)}}
	}
	return es, nil
}
