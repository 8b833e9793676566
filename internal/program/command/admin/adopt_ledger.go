package admin

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"dedupledger/internal/config/clients"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// adoptOffsets plans to put this ledger's ID into the markers that another ledger
// left on partitions without a position. The filter then treats the database like a
// backup from before its first start, and recovers from the outputs.
func (s *Stores) adoptOffsets(ctx context.Context, p *plan, topic string, id ledger.TopicID, all []ledger.PartitionState) error {
	offsets, err := clients.GroupOffsets(kadm.RequireStable(ctx), s.admin(), s.Group)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return fmt.Errorf("reading the offsets of group %s: %w", s.Group, err)
	}
	for _, o := range offsets.Sorted() {
		state := ledger.PartitionState{Topic: topic, Partition: ledger.Partition{Topic: id, Partition: o.Partition}}
		if o.Topic != topic || slices.ContainsFunc(all, func(known ledger.PartitionState) bool { return known.Partition == state.Partition }) {
			continue
		}
		if o.Err != nil {
			return refuse(state, "reading the group's offset: %v", o.Err)
		}
		m, err := topics.ParseMarker(o.Metadata)
		if err != nil {
			continue
		}
		if m.Ledger == s.Ledger.ID() {
			p.report(state, "its offset belongs to this ledger")
			continue
		}
		if _, exact := topics.Exact(m.Ledger, id, o.At, o.LeaderEpoch, o.Metadata); exact {
			p.report(state, "taken over from ledger %s: recovers its keys from the outputs and resumes at %d", m.Ledger, o.At)
		} else {
			p.report(state, "taken over from ledger %s, but the offset was moved or mirrored: ALL RECORDS ARE PROCESSED AGAIN from the log start", m.Ledger)
		}
		p.detail["fromLedger"] = m.Ledger
		m.Ledger, m.Seq = s.Ledger.ID(), min(m.Seq, 1) // the other ledger's takeovers are not this one's
		o.Metadata = m.String()
		p.offsets.Add(o.Offset)
	}
	if len(p.offsets) == 0 {
		return nil
	}
	n, err := s.members(ctx, s.Group)
	if n > 0 {
		return fmt.Errorf("%s: "+groupHasMembers, topic, s.Group, n)
	}
	return err
}

// commitOffsets writes planned offsets. Kafka refuses them if a filter has joined since.
func (s *Stores) commitOffsets(ctx context.Context, p *plan) error {
	if len(p.offsets) == 0 {
		return nil
	}
	if err := s.admin().CommitAllOffsets(ctx, s.Group, p.offsets); err != nil {
		return fmt.Errorf("%s: committing the offsets of group %s: %w", p.place, s.Group, err)
	}
	return nil
}
