package movegroup

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// search looks for the offsets in clean that match a group's offsets in the raw topics.
type search struct {
	*mover
	group  offsets
	filter map[partition]filterPosition
	unread map[partition]bool // the raw partitions that may have records after the group's offset
}

func (m *mover) toClean(ctx context.Context, group offsets) (offsets, error) {
	filter, err := m.awaitFilter(ctx, group)
	if err != nil {
		return nil, err
	}
	if err := m.listLogs(ctx); err != nil { // now with the outputs of all that the group has read
		return nil, err
	}
	s := &search{m, group, filter, map[partition]bool{}}
	for _, p := range m.raws {
		if s.unread[p] = group[p] < m.logs[p].From; s.unread[p] {
			continue
		}
		if s.unread[p], err = m.hasRecords(ctx, p.span(group[p], m.logs[p].To)); err != nil {
			return nil, err
		}
	}
	places, err := m.inEachOutput(ctx, s.find)
	if err != nil {
		return nil, err
	}
	if err := s.checkComplete(ctx, places); err != nil {
		return nil, err
	}
	to := offsets{}
	for i, out := range m.outs {
		to[out] = places[i].at
	}
	return to, m.checkRest(ctx, to, group)
}

func (s *search) wasRead(o output) bool { return o.origin < s.group[o.raw] }

// find returns the offset before which the group has read all records, and after which none.
func (s *search) find(ctx context.Context, out partition) (p place, err error) {
	if p.at, err = s.bisect(ctx, out); err != nil {
		return p, err
	}
	feeding := s.feeding(out)
	if p.after, err = s.after(ctx, out, p.at, feeding, func(o output) error {
		if s.wasRead(o) {
			return s.refuseOutOfOrder(out, o)
		}
		return nil
	}); err != nil {
		return p, err
	}
	open := slices.DeleteFunc(feeding, func(raw partition) bool { return !s.unread[raw] && s.filter[raw].exact })
	p.before, err = s.before(ctx, out, p.at, open, func(o output) error {
		if !s.wasRead(o) {
			return s.refuseInterleaved(out)
		}
		return nil
	})
	return p, err
}

// bisect returns the offset of an unread output that follows a read one, or the end of the log.
func (s *search) bisect(ctx context.Context, out partition) (int64, error) {
	log := s.logs[out]
	low, high := log.From, log.To
	for high-low > window {
		middle := low + (high-low)/2
		switch o, found, err := s.first(ctx, out.span(middle, high)); {
		case err != nil:
			return 0, err
		case found && s.wasRead(o):
			low = o.at + 1
		default:
			high = middle
		}
	}
	at := log.To
	err := s.outputs(ctx, out.span(low, log.To), scanFetch, func(o output) error {
		if s.wasRead(o) {
			return nil
		}
		at = o.at
		return errEnough
	})
	return at, err
}

func (m *mover) whyInterleaved() string {
	if m.spread.Load() {
		return fmt.Sprintf("the partition counts of %s and %s differ or have differed", strings.Join(m.sources, ", "), m.clean)
	}
	return strings.Join(m.sources, " and ") + " share it"
}

const catchUp = "pause the producers, let the group read to the end, and try again"

func (m *mover) refuseInterleaved(p partition) error {
	return refuse("%s alternates between records that group %s has read and has not, because %s; %s", p, m.Group, m.whyInterleaved(), catchUp)
}

// checkComplete makes sure that clean has all that the group has yet to read. An output of a
// record that it has read shows that. Without one, the filter may have started later than the
// group, or retention may have deleted outputs.
func (s *search) checkComplete(ctx context.Context, places []place) error {
	before, after := nearest(places)
	for _, p := range s.raws {
		_, hasRead := before[p]
		next, hasUnread := after[p]
		if !s.filter[p].exact && (hasRead || hasUnread) && s.group[p] > s.logs[p].From {
			return refuse("the filter's offset in %s was set by another tool; try again when the filter has committed a record of it", p)
		}
		if !s.unread[p] {
			continue
		}
		if out, cut := s.cutShort(places, p); cut {
			return refuse("retention may have deleted unread records of %s from %s, because %s; %s", p, out, s.whyInterleaved(), catchUp)
		}
		if !hasUnread {
			next = s.filter[p].at
		}
		if !hasRead {
			if err := s.checkHeld(ctx, p, s.group[p], next); err != nil {
				return err
			}
		}
	}
	return nil
}

// cutShort finds a partition of clean whose deleted records may include the nearest output of a
// raw partition whose outputs are spread.
func (m *mover) cutShort(places []place, raw partition) (partition, bool) {
	for i, out := range m.outs {
		if _, met := places[i].before[raw]; !met && m.logs[out].From > 0 && m.spread.Load() {
			return out, true
		}
	}
	return partition{}, false
}
