package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
)

const intakeSQL = `
select topic_id, partition, topic, group_name, w_epoch, w_offset, retired_at is not null,
	case when held_claim = claim then held else '' end, coalesce(held_why, ''), g.from_offset, coalesce(g.note, '')
from dedup_position p left join lateral (select g.from_offset, g.note from dedup_gap g
	where (g.topic_id, g.partition) = (p.topic_id, p.partition) and g.kind in ('log_start', 'no_output') and g.acknowledged_at is null order by 1 limit 1) g on true
where intake order by topic, topic_id, partition`

// checkIntakePositions reports files that are lost, or that nothing will split. Their senders have
// a receipt, so each case fails. It returns the split stage's positions.
func (p *checker) checkIntakePositions(ctx context.Context) []ledger.PartitionState {
	if p.ledger == uuid.Nil {
		return nil
	}
	ctx, cancel := withTimeout(ctx)
	defer cancel()
	rows, _ := p.conn.Query(ctx, intakeSQL) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, func(r pgx.CollectableRow) (s ledger.PartitionState, err error) {
		var gap *int64
		var note string
		err = r.Scan((*uuid.UUID)(&s.Partition.Topic), &s.Partition.Partition, &s.Topic, &s.Group, &s.Committed.Epoch, &s.Committed.Offset, &s.Retired, &s.Blocked, &s.BlockedWhy, &gap, &note)
		if gap != nil && !p.Drained {
			p.reportLostFiles(&s, *gap, note)
		}
		return s, err
	})
	if err != nil {
		p.failed(areaSplit, "", err)
	}
	listed, err := p.adm.ListTopics(kadm.WithAuthorizedOps(ctx))
	if err != nil {
		return all // the check of the filter's positions reports it
	}
	for _, s := range slices.CompactFunc(slices.Clone(all), func(a, b ledger.PartitionState) bool { return a.Partition.Topic == b.Partition.Topic }) {
		raw, ours := p.router.RawOf(s.Topic), s.Group == p.Config.Kafka.SplitGroup()
		switch {
		case s.Retired, raw == "" && !ours:
		case ledger.TopicID(listed[s.Topic].ID) != s.Partition.Topic:
			p.found.add(Fail, areaSplit, fmt.Sprintf("have its last files resent, then: dedup topics retire %s@%s --reason ...", s.Topic, s.Partition.Topic),
				"%s was deleted with any files that waited in it, or its ACL is missing", s.Topic)
		case !ours:
			p.found.add(Fail, areaSplit, "correct kafka.group, or: dedup topics adopt "+raw+" --reason ...", "%s is split by group %q", s.Topic, s.Group)
		}
	}
	p.checkIntakeLogs(ctx, listed, all)
	return all
}

// checkIntakeLogs also looks at the topics of a stage that this configuration lacks.
func (p *checker) checkIntakeLogs(ctx context.Context, listed kadm.TopicDetails, all []ledger.PartitionState) {
	group := p.Config.Kafka.SplitGroup()
	names := slices.DeleteFunc(listed.Names(), func(name string) bool {
		raw, usual := strings.CutPrefix(name, "intake.")
		known := slices.ContainsFunc(all, func(s ledger.PartitionState) bool { return s.Topic == name && s.Group == group })
		return p.router.IsRaw(name) || !known && (!usual || !p.router.IsRaw(raw))
	})
	if len(names) == 0 {
		return
	}
	bounds, err := resume.ListBounds(ctx, p.adm, names...)
	if err != nil {
		p.failed(areaSplit, "", p.explain(err))
	}
	offsets, _ := p.adm.FetchOffsets(ctx, group) // without them, the positions count
	bounds.End.Each(func(end kadm.ListedOffset) {
		id := ledger.Partition{Topic: ledger.TopicID(listed[end.Topic].ID), Partition: end.Partition}
		at, _ := resume.OfStage(p.ledger, id.Topic, group, offsets[end.Topic][end.Partition].Offset)
		start := bounds.Start[end.Topic][end.Partition].Offset
		if i := slices.IndexFunc(all, func(s ledger.PartitionState) bool { return s.Partition == id }); i >= 0 {
			if at = at.Max(all[i].Committed); at.Offset < start && !all[i].Retired {
				p.reportLostFiles(&all[i], at.Offset, "")
			}
		}
		if waiting := end.Offset - max(start, at.Offset); waiting > 0 && p.router.RawOf(end.Topic) == "" {
			p.found.add(Fail, areaSplit, fmt.Sprintf("set topics.intake; to give the files up: dedup topics retire %s@%s --reason ...", end.Topic, id.Topic),
				"%s/%d: %s left, which this configuration does not split", end.Topic, end.Partition, counted(int(waiting), "offset"))
		}
	})
}

func (p *checker) reportLostFiles(s *ledger.PartitionState, from int64, note string) {
	p.found.add(Fail, areaSplit, fmt.Sprintf("have them resent; then, while a filter runs: dedup dismiss %s/%d/%d --reason ...", s.Topic, s.Partition.Partition, from),
		"%s/%d: %s", s.Topic, s.Partition.Partition, cmp.Or(note, fmt.Sprintf("files from offset %d on were deleted before they were split", from)))
}
