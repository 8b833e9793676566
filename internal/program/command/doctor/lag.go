package doctor

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/topics"
)

const areaLag = "lag"

// Backlog is the unprocessed part of a raw topic.
type Backlog struct {
	Topic     string
	Records   int64         // offsets, transaction markers among them
	Behind    int           // partitions with lag
	Oldest    time.Duration // age of the oldest unprocessed record; 0 if none or unknown
	Untimed   bool          // no unprocessed record has a timestamp
	Scope     string        // of that record; "" if unknown
	Retention time.Duration // of the topic; 0: unknown
	Caveat    string        // how the topic can lose records earlier; "" if it cannot
	Stalled   []Partition   // by a producer's open transaction
}

// lossCaveat names the topic settings that can remove records before retention.ms.
func lossCaveat(settings map[string]string) string {
	var ways []string
	if limit, err := strconv.ParseInt(settings["retention.bytes"], 10, 64); err == nil && limit >= 0 {
		ways = append(ways, fmt.Sprintf("a partition exceeds retention.bytes %d", limit))
	}
	if strings.EqualFold(settings["unclean.leader.election.enable"], "true") {
		ways = append(ways, "an unclean election truncates the log")
	}
	if len(ways) == 0 {
		return ""
	}
	return ", unless " + strings.Join(ways, " or ")
}

// committed is how far a partition is known to be filtered.
func (p *Partition) committed() int64 {
	var at int64
	switch {
	case p.Row != nil:
		at = p.Row.Committed.Offset
		if p.Stand.Ours {
			at = max(at, p.Offset)
		}
	case p.Stand.Found:
		at = p.Offset
	}
	return max(at, p.Start)
}

// AskBacklog sums the lag per topic and finds its age by offset lookups, without
// fetching records.
func AskBacklog(ctx context.Context, adm *kadm.Client, ps []Partition, r *topics.Report, isRaw func(string) bool) ([]Backlog, error) {
	retention := RawRetentions(r, isRaw)
	byTopic := map[string]*Backlog{}
	var all []*Backlog
	for i := range ps {
		p := &ps[i]
		b := byTopic[p.Topic]
		if b == nil {
			b = &Backlog{Topic: p.Topic, Retention: retention[p.Topic], Caveat: lossCaveat(r.Settings[p.Topic])}
			byTopic[p.Topic], all = b, append(all, b)
		}
		if n := p.Stable - p.committed(); n > 0 {
			b.Records, b.Behind = b.Records+n, b.Behind+1
		}
	}
	stalled, err := stalledPartitions(ctx, adm, ps)
	if err != nil {
		return nil, err
	}
	for i := range stalled {
		b := byTopic[stalled[i].Topic]
		b.Stalled = append(b.Stalled, stalled[i])
	}

	out := make([]Backlog, 0, len(all))
	for _, b := range all {
		if b.Behind > 0 {
			if err := b.age(ctx, adm, ps); err != nil {
				return nil, err
			}
		}
		out = append(out, *b)
	}
	return out, nil
}

// age bisects on timestamps to bound the age of the oldest unprocessed record.
func (b *Backlog) age(ctx context.Context, adm *kadm.Client, ps []Partition) error {
	waiting, err := b.firstTimed(ctx, adm, ps)
	if err != nil {
		return err
	}
	if len(waiting) == 0 {
		b.Untimed = true
		return nil
	}

	reach := b.Retention
	if reach <= 0 || reach > 400*24*time.Hour {
		reach = 400 * 24 * time.Hour
	}
	now := time.Now()
	young, old := time.Duration(0), 2*reach
	for old-young > max(time.Second, young/200) { // a window may be only seconds long
		middle := young + (old-young)/2
		listed, err := adm.ListOffsetsAfterMilli(ctx, now.Add(-middle).UnixMilli(), b.Topic)
		if err != nil {
			return fmt.Errorf("asking for the age of the backlog of %s: %w", b.Topic, err)
		}
		// An offset past the first waiting one means that older records are unprocessed.
		older := false
		for partition, first := range waiting {
			l, ok := listed.Lookup(b.Topic, partition)
			older = older || ok && l.Err == nil && l.Offset > first
		}
		if older {
			young = middle
		} else {
			old = middle
		}
	}
	b.Oldest = old
	return nil
}

// firstTimed returns, for each partition with lag, the offset from which its age is measured. Records
// without a timestamp at the start of the log would count as ancient.
func (b *Backlog) firstTimed(ctx context.Context, adm *kadm.Client, ps []Partition) (map[int32]int64, error) {
	timed, err := adm.ListOffsetsAfterMilli(ctx, 0, b.Topic)
	if err != nil {
		return nil, fmt.Errorf("asking for the age of the backlog of %s: %w", b.Topic, err)
	}

	waiting := map[int32]int64{}
	for i := range ps {
		p := &ps[i]
		first := p.committed()
		if l, ok := timed.Lookup(p.Topic, p.Number); ok && l.Err == nil {
			first = max(first, l.Offset)
		}
		if p.Topic == b.Topic && first < p.Stable {
			waiting[p.Number] = first
		}
	}
	return waiting, nil
}

// JudgeBacklog compares lag with retention.
func JudgeBacklog(all []Backlog) (fs Findings) {
	for _, b := range all {
		fs = append(fs, judgeStalled(b.Stalled)...)
		if b.Behind == 0 && len(b.Stalled) > 0 {
			continue
		}

		left := "retention unknown"
		if b.Caveat != "" {
			left = "records are kept for " + days(b.Retention) + b.Caveat
		} else if b.Retention > 0 {
			left = "an outage of " + days(b.Retention) + " loses nothing"
		}
		if b.Behind == 0 {
			fs.add(OK, areaLag, "", "%s: no lag; %s", b.Topic, left)
			continue
		}
		if b.Retention == forever {
			left = "its records do not expire" + b.Caveat
		} else if b.Retention > 0 {
			left = fmt.Sprintf("retention %s leaves %s until unread records are deleted", days(b.Retention), days(max(0, b.Retention-b.Oldest))) + b.Caveat
		}
		oldest := fmt.Sprintf("the oldest at most %s old%s", days(b.Oldest), andFrom(b.Scope))
		if b.Untimed {
			oldest = "in records without timestamps"
			left = "their age is unknown"
		}
		text := fmt.Sprintf("%s: %s behind in %s, %s; %s", b.Topic, counted(int(b.Records), "offset"), counted(b.Behind, "partition"), oldest, left)
		if b.Retention > 0 && b.Oldest > b.Retention/2 {
			fs.add(Fail, areaLag, "raise retention.ms of the topic until the filter has caught up", "%s", text)
		} else {
			fs.add(OK, areaLag, "", "%s", text)
		}
	}
	return fs
}
