package admin

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// searchTogether searches for several raw topics at once, because they share the duplicates and
// dead-letter topics. It leaves out the topics with a common successor: the search for one of those
// depends on the plan for the one before.
func (s *Stores) searchTogether(ctx context.Context, in *inventory, replaced []ledger.PartitionState) error {
	bySuccessor := map[string][]ledger.TopicID{}
	for i := range replaced {
		if old := &replaced[i]; !old.Intake {
			successor := s.successorOf(old, in.existing)
			bySuccessor[successor] = append(bySuccessor[successor], old.Partition.Topic)
		}
	}

	in.searched = map[ledger.TopicID]*findings{}
	var all []*findings
	for _, ids := range bySuccessor {
		if len(ids) > 1 {
			continue
		}
		own := slices.DeleteFunc(slices.Clone(in.states), func(state ledger.PartitionState) bool { return state.Partition.Topic != ids[0] || state.Retired })
		// After an error the topic's own plan tries again, and reports it beside the others' refusals.
		if f, err := s.prepareSearch(ctx, own, in, firstTraces); err == nil {
			in.searched[ids[0]] = f
			all = append(all, f)
		}
	}
	return s.searchOutputs(ctx, all...)
}

// searchOutputs finds the outputs of deleted topics by their headers, because stored
// output offsets mean nothing on a mirror. It reads backwards from the log ends in
// growing windows until every outcome is known or the logs are exhausted.
func (s *Stores) searchOutputs(ctx context.Context, open ...*findings) error {
	open = slices.Clone(open)
	reach := alignLogs(open)
	read := 0
	each := s.withProgress("searching the output topics", func(rec *kgo.Record) {
		read++
		if o, err := topics.ReadOutput(rec); err == nil {
			for _, f := range open {
				f.add(rec, &o)
			}
		}
	})

	for done, depth := int64(0), searchWindow+reach; ; done, depth = depth, 4*depth {
		ranges := unionOfLogs(open).window(done, depth)
		if len(ranges) == 0 {
			break
		}
		if err := s.readOutputs(ctx, ranges, each); err != nil {
			return err
		}
		for _, f := range open {
			f.searched = depth
		}
		// Only now, because the first round also shows whether a mirror lags.
		open = slices.DeleteFunc(open, (*findings).complete)
	}
	if s.Log != nil {
		s.Log.Debug("searched the output topics", "records", read)
	}
	return nil
}

// alignLogs gives the searches the same bounds of each topic that they share, and returns how far
// from those ends any of them must read.
func alignLogs(all []*findings) (reach int64) {
	union := unionOfLogs(all)
	for _, f := range all {
		var grown int64
		f.logs.ends.Each(func(end kadm.ListedOffset) {
			grown = max(grown, union.ends[end.Topic][end.Partition].Offset-end.Offset)
		})
		reach = max(reach, f.reach+grown)
		for _, topic := range f.logs.topics() {
			f.logs.starts[topic] = union.starts[topic]
			f.logs.ends[topic] = union.ends[topic]
		}
	}
	return reach
}

// unionOfLogs takes each topic's bounds from the last search that has them, which are the newest.
func unionOfLogs(all []*findings) outputLogs {
	union := outputLogs{starts: kadm.ListedOffsets{}, ends: kadm.ListedOffsets{}}
	for _, f := range all {
		maps.Copy(union.starts, f.logs.starts)
		maps.Copy(union.ends, f.logs.ends)
	}
	return union
}
