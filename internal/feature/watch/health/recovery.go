package health

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/client"
	"dedupledger/internal/base/wait"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// The pace of a recovery is measured over this long.
const (
	shortestPace = time.Second
	longestPace  = time.Minute
)

// recoveryPace remembers what a recovery had left at the latest looks, oldest first.
type recoveryPace struct{ looks []recoveryLook }

type recoveryLook struct {
	at   time.Time
	left int64
}

// add forgets the looks that are too old, or from before a further loss.
func (p *recoveryPace) add(now time.Time, left int64) {
	p.looks = slices.DeleteFunc(p.looks, func(l recoveryLook) bool {
		return now.Sub(l.at) > longestPace || l.left < left
	})
	p.looks = append(p.looks, recoveryLook{at: now, left: left})
}

// secondsLeft is 0 if the looks show no progress.
func (p *recoveryPace) secondsLeft() float64 {
	first, last := p.looks[0], p.looks[len(p.looks)-1]
	if first.left == last.left {
		return 0
	}
	perOffset := last.at.Sub(first.at).Seconds() / float64(first.left-last.left)
	return math.Ceil(perOffset * float64(last.left))
}

// recovery returns nil unless the group has committed offsets that PostgreSQL has not decided.
// It asks the two stores, so it covers the partitions of every process.
func (in *Installation) recovery(ctx context.Context, raw kadm.TopicDetails, rows map[ledger.Partition]*ledger.PartitionState) *client.RecoveryProgress {
	committed := in.ownOffsets(ctx, raw)
	progress := lostOffsets(committed, rows)
	if progress != nil {
		// The rows are older than the offsets, so a busy filter would look like one that has lost commits.
		progress = lostOffsets(committed, in.positions(ctx))
	}
	if progress == nil {
		in.pace = recoveryPace{}
		return nil
	}

	in.pace.add(in.now(), progress.Offsets)
	if len(in.pace.looks) == 1 && wait.For(ctx, shortestPace) == nil { // so that one request gets an estimate
		if progress = lostOffsets(committed, in.positions(ctx)); progress == nil {
			return nil
		}
		in.pace.add(in.now(), progress.Offsets)
	}
	progress.SecondsLeft = in.pace.secondsLeft()
	return progress
}

// ownOffsets returns the group's offsets that a filter of this ledger has committed.
func (in *Installation) ownOffsets(ctx context.Context, raw kadm.TopicDetails) map[ledger.Partition]int64 {
	offsets, _ := in.Kafka.FetchOffsets(ctx, in.Group) // the finding about the group reports a failure
	own := map[ledger.Partition]int64{}
	offsets.Each(func(o kadm.OffsetResponse) {
		id := ledger.Partition{Topic: ledger.TopicID(raw[o.Topic].ID), Partition: o.Partition}
		if _, ours := topics.Exact(in.LedgerID, id.Topic, o.At, o.LeaderEpoch, o.Metadata); ours {
			own[id] = o.At
		}
	})
	return own
}

// lostOffsets returns nil if nothing is lost, or PostgreSQL did not answer.
func lostOffsets(committed map[ledger.Partition]int64, rows map[ledger.Partition]*ledger.PartitionState) *client.RecoveryProgress {
	var lost client.RecoveryProgress
	for id, offset := range committed {
		if row := rows[id]; row != nil && row.Retired {
			continue
		} else if row != nil { // a backup may be older than the partition
			offset -= row.Decided.Offset
		}
		if offset > 0 {
			lost.Offsets += offset
			lost.Partitions++
		}
	}
	if rows == nil || lost.Offsets == 0 {
		return nil
	}
	return &lost
}

func (fs *findings) addRecovery(p *client.RecoveryProgress) {
	if p == nil {
		return
	}
	text := fmt.Sprintf("Records left to recover after a restore or failover: %d", p.Offsets)
	if p.SecondsLeft == 0 {
		fs.fix(client.LevelWarn, areaRecovery, text+". No progress yet, so the time is unknown", "if this lasts: dedup doctor")
		return
	}
	fs.add(client.LevelWarn, areaRecovery, text+". That takes about "+roughly(p.SecondsLeft))
}

func roughly(seconds float64) string {
	if seconds < 2*60 {
		return fmt.Sprintf("%.0f s", seconds)
	}
	return fmt.Sprintf("%.0f min", seconds/60)
}
