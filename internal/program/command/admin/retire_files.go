package admin

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/keys/split"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// feeder is an intake partition whose files may have vanished with the raw topic.
type feeder struct {
	state      ledger.PartitionState
	start, end int64
	// next has, by raw partition, the first file that is not known to be filtered to its last part.
	next    map[int32]int64
	reused  bool // an earlier intake topic had the same addresses, so they prove nothing
	inClean bool // the search has reached its outputs there
}

// feedersOf ends each at its log end, because the stage's open transaction may have parts in the deleted topic.
func (s *Stores) feedersOf(ctx context.Context, raw []ledger.PartitionState, existing map[ledger.TopicID]string) (all []*feeder, err error) {
	states, err := s.Ledger.PartitionStates(ctx)
	states = slices.DeleteFunc(states, func(x ledger.PartitionState) bool { return x.Topic != s.Router.Intake(raw[0].Topic) })
	live := slices.DeleteFunc(slices.Clone(states), func(x ledger.PartitionState) bool { return existing[x.Partition.Topic] == "" })
	for _, state := range live {
		start, end, err := s.bounds(ctx, state)
		if err != nil {
			return nil, err
		}
		f := &feeder{state: state, start: start.Offset, end: end.Offset, next: map[int32]int64{}, reused: len(live) < len(states)}
		for i := range raw { // where the stage sends its files
			if n := raw[i].Partition.Partition; int(n) == int(state.Partition.Partition)%len(raw) || splitsByKey(len(live), len(raw)) {
				f.next[n] = 0
			}
		}
		if len(f.next) == 0 { // no filter had started its raw partition
			f.next[-1] = 0
		}
		all = append(all, f)
	}
	return all, err
}

// splitsByKey reports whether the stage spreads an intake partition over several raw partitions.
func splitsByKey(intakeCount, rawCount int) bool {
	return intakeCount > rawCount && intakeCount%rawCount != 0
}

// add notes an output of the retired topic. Files are filtered in order, so it also proves the earlier ones.
func (f *feeder) add(rec *kgo.Record, o *topics.Output) {
	header := func(name string, back int) ([]byte, bool) { return topics.Nth(rec.Headers, name, back) }
	origin, _ := header(split.HeaderOrigin, 0)
	file, _ := topics.ParseRecordAddress(string(origin))
	if f.reused || file.Topic != f.state.Topic || file.Partition != f.state.Partition.Partition {
		return
	}
	if part, parts := split.PositionOf(header); part == parts && split.Number(header, split.HeaderParent) == 0 {
		file.Offset++
	}
	f.next[o.Origin.Partition], f.inClean = max(f.next[o.Origin.Partition], file.Offset), f.inClean || o.Verdict == ledger.New
}

func (f *feeder) from() int64 {
	from := f.end
	for _, next := range f.next {
		from = min(from, next)
	}
	return from
}

// reportFiles records a gap of the intake partition. Unlike one of raw, it frees no key, so it may be too wide.
func (s *Stores) reportFiles(ctx context.Context, p *plan, f *feeder) (err error) {
	from, since := f.from(), ""
	if from < f.start {
		since = "before the oldest file that Kafka still has"
	} else if from < f.end { // it may hold only a transaction's marker
		rest := []kafkarange.Range{{Topic: f.state.Topic, Partition: f.state.Partition.Partition, From: from, To: f.end}}
		err = kafkarange.Each(ctx, rest, kafkarange.Options{Client: s.Kafka, Silent: errors.New("timed out reading " + f.state.Topic)}, func(rec *kgo.Record) error {
			since = rec.Timestamp.UTC().Format(time.RFC3339)
			return io.EOF
		})
	}
	if since == "" {
		return err
	}
	gap := ledger.Gap{Partition: f.state.Partition, Kind: ledger.GapNoOutput}
	gap.From.Offset, gap.To.Offset = from, f.end
	gap.Note = fmt.Sprintf("files %d..%d, sent since %s, may have been lost with their raw topic", from, f.end-1, since)
	p.changes[0].Gaps = append(p.changes[0].Gaps, gap)
	p.report(f.state, "%s. Send them again, from the gateway or with dedup send; what did arrive is held as a resend. "+
		"dedup topics tail %s -n 1000 shows their names. Then: dedup dismiss %s/%d --reason ...", gap.Note, f.state.Topic, partitionName(f.state), from)
	return nil
}
