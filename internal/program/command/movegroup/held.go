package movegroup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

// heldChunk bounds the raw offsets that are looked for at a time.
const heldChunk = 100_000

// checkHeld refuses unless each record of a raw range is in duplicates or dead-letter.
func (m *mover) checkHeld(ctx context.Context, raw partition, from, to int64) error {
	if start := m.logs[raw].From; from < start && from < to {
		return refuse("retention has passed group %s: it is at %d in %s, which starts at %d, and %s does not reach back that far. "+
			"To go on without those records, reset its offset with kafka-consumer-groups.sh", m.Group, from, raw, start, m.clean)
	}
	for ; from < to; from += heldChunk {
		missing, oldest := map[int64]bool{}, int64(math.MaxInt64)
		end := min(to, from+heldChunk)
		if err := m.each(ctx, raw.span(from, end), scanFetch, func(rec *kgo.Record) error {
			missing[rec.Offset], oldest = true, min(oldest, topics.RecordTime(rec).UnixMilli())
			return nil
		}); err != nil {
			return err
		}
		if err := m.dropHeld(ctx, raw, missing, oldest, end); err != nil {
			return err
		}
		if len(missing) > 0 {
			return refuse("group %s has yet to read %s/%d, which has no output: the filter started after it, or retention has deleted the output. "+
				"Let the group read on to offset %d, and try again", m.Group, raw, slices.Min(slices.Collect(maps.Keys(missing))), to)
		}
	}
	return nil
}

// dropHeld removes the offsets that have an output outside clean. They are below end, and their
// records are not older than the given timestamp, which outputs keep.
func (m *mover) dropHeld(ctx context.Context, raw partition, missing map[int64]bool, oldest, end int64) error {
	route, err := m.Router.Route(raw.topic)
	if err != nil {
		return err
	}
	for _, topic := range m.layout.Outputs(route) {
		if topic == m.clean || len(missing) == 0 {
			continue
		}
		starts, ends, err := m.rangesSince(ctx, topic, oldest)
		if err != nil {
			return err
		}
		// The partition of the same number is the likeliest.
		all := m.partitionsOf(topic)
		own := int(raw.n) % len(all)
		for _, p := range slices.Concat(all[own:], all[:own]) {
			if len(missing) == 0 {
				break
			}
			if err := m.each(ctx, p.span(starts[topic][p.n].Offset, ends[topic][p.n].Offset), scanFetch, func(rec *kgo.Record) error {
				o, malformed := topics.ReadOutput(rec)
				if malformed == nil && o.Origin.Partition == raw.n && o.MayBeFrom(raw.topic, m.idOf(raw.topic)) {
					if delete(missing, o.Origin.Offset); len(missing) == 0 || o.Origin.Offset >= end {
						return errEnough
					}
				}
				return nil
			}); err != nil {
				return err
			}
		}
	}
	return nil
}

// rangesSince lists ranges that hold all records with a timestamp from millis on. They may
// start much earlier, because transaction markers have the time of their commit.
func (m *mover) rangesSince(ctx context.Context, topic string, millis int64) (starts, ends kadm.ListedOffsets, err error) {
	if millis > 0 {
		starts, err = m.adm.ListOffsetsAfterMilli(ctx, millis, topic)
	} else {
		starts, err = m.adm.ListStartOffsets(ctx, topic)
	}
	ends, endsErr := m.adm.ListEndOffsets(ctx, topic)
	if err := errors.Join(err, endsErr, starts.Error(), ends.Error()); err != nil {
		return nil, nil, fmt.Errorf("listing the offsets of %s: %w", topic, err)
	}
	return starts, ends, nil
}
