package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/ledger"
	"dedupledger/processor"
)

// Omitted is an existing topic that has positions, and that the configuration leaves out.
type Omitted struct {
	Topic, ID, Group string
	Unsynced         bool // API callers wait for it

	// These are set only for the configured group.
	Waiting int64 // offsets
	Open    bool  // it has decided records that are not known to be committed
	Lost    bool  // PostgreSQL lacks committed records
}

func (s *Stores) omitted(ctx context.Context, snap *snapshot) (all []Omitted, err error) {
	for _, topic := range slices.Compact(slices.Sorted(maps.Values(snap.names))) {
		if s.Router.IsRaw(topic) || !snap.listed.Has(topic) {
			continue
		}
		ends, err := s.Kafka.ListCommittedOffsets(ctx, topic)
		if err != nil {
			return nil, fmt.Errorf("listing the log of %s: %w", topic, err)
		}
		all = append(all, s.describeOmitted(snap, topic, ends))
	}
	return all, nil
}

func (s *Stores) describeOmitted(snap *snapshot, topic string, ends kadm.ListedOffsets) Omitted {
	topicID := ledger.TopicID(snap.listed[topic].ID)
	o := Omitted{Topic: topic, ID: topicID.String()}
	ends.Each(func(end kadm.ListedOffset) {
		id := ledger.Partition{Topic: topicID, Partition: end.Partition}
		row := snap.rows[id]
		if row == nil {
			return
		}
		if o.Group, o.Unsynced = row.Group, o.Unsynced || snap.waited[id]; row.Group != s.Group {
			return
		}
		about := processor.Snapshot{Ledger: s.Ledger, Partition: id, Topic: topic, Offset: -1, Row: row, Log: snap.log.bounds}
		if g, ok := snap.offsets.Lookup(topic, end.Partition); ok && g.Err == nil {
			about.Offset, about.Epoch, about.Metadata = g.At, g.LeaderEpoch, g.Metadata
		}
		state := about.State()
		o.Open = o.Open || state.At.Less(row.Decided)
		o.Lost = o.Lost || state.Ours && state.Recovers
		if end.Err == nil && len(snap.offsets[topic]) > 0 { // deleting the group's offsets ends the warning
			o.Waiting += max(0, end.Offset-state.At.Offset)
		}
	})
	return o
}

func (o *Omitted) judge(fs *Findings) {
	retire := fmt.Sprintf("to give it up: dedup topics retire %s@%s --reason ...", o.Topic, o.ID)
	repair := "list it in topics.ids or match it with topics.raw; " + retire
	const leftOut = "%s is no longer filtered, because this configuration leaves it out: "
	switch {
	case o.Lost:
		fs.add(Fail, areaPositions, repair, leftOut+"PostgreSQL has lost some of its keys, so their resends are NEW", o.Topic)
	case o.Open:
		fs.add(Warn, areaPositions, repair, leftOut+"its last records are registered and perhaps not delivered, yet their resends are held", o.Topic)
	case o.Waiting > 0:
		fs.add(Warn, areaPositions, repair, leftOut+"up to %s waiting", o.Topic, counted(int(o.Waiting), "record"))
	}
	if o.Unsynced {
		fs.add(Warn, areaPositions, fmt.Sprintf("start a filter of group %s; %s", o.Group, retire), unsyncedText+"%s", o.Topic)
	}
}
