package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
)

const areaGaps = "gaps"

// Gaps sums the offset ranges without output for one topic and cause.
type Gaps struct {
	TopicID, Kind string
	Count         int
	Offsets       int64
	LastAt        time.Time
	Age           time.Duration // of the last, by PostgreSQL's clock
}

const gapsSQL = `
select topic_id::text, kind, count(*), coalesce(sum(greatest(0, to_offset - from_offset)), 0)::bigint, max(found_at),
	clock_timestamp() - max(found_at)
from dedup_gap where acknowledged_at is null and (kind <> 'no_output' or topic_id not in (select topic_id from dedup_position where intake))
group by 1, 2 order by 1, 2`

// AskGaps reads dedup_gap.
func AskGaps(ctx context.Context, q Querier) ([]Gaps, error) {
	rows, _ := q.Query(ctx, gapsSQL) // CollectRows returns the error
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Gaps])
	if err != nil {
		return nil, fmt.Errorf("reading the gaps: %w", err)
	}
	return all, nil
}

// JudgeGaps reports gaps. name maps a topic ID to its name.
func JudgeGaps(all []Gaps, name func(id string) string) (fs Findings) {
	why := map[string]string{
		"log_start": "deleted before they were read",
		"epoch":     "truncated by an unclean election after they were decided",
		"no_output": "committed in Kafka without an output, or removed by compaction before their output was committed",
		"skip":      "given up with dedup skip",
		"retired":   "given up with dedup topics retire",
	}
	for _, g := range all {
		level := Warn
		byOperator := g.Kind == "skip" || g.Kind == "retired"
		if g.Age > fresh || byOperator {
			level = OK
		}
		fs.add(level, areaGaps, "", "%s: %s of records %s in %s, the last found at %s: docs/operator/runbook.md#gap",
			name(g.TopicID), counted(int(g.Offsets), "offset"), why[g.Kind], counted(g.Count, "gap"), g.LastAt.UTC().Format(time.RFC3339))
	}
	return fs.orOK(areaGaps, "no open gaps")
}
