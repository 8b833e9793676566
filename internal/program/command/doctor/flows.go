package doctor

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/config/rollout"
	"dedupledger/internal/keys/rules"
)

// runningProcess is a row of dedup_process.
type runningProcess struct {
	Name  string
	Flows string // their digest
}

const runningProcessesSQL = `
select name::text, flows::text from dedup_process
where seen_at > clock_timestamp() - make_interval(secs => $1) order by name`

func askRunning(ctx context.Context, q Querier) ([]runningProcess, error) {
	rows, _ := q.Query(ctx, runningProcessesSQL, rollout.SilenceLimit.Seconds()) // CollectRows returns the error
	running, err := pgx.CollectRows(rows, pgx.RowToStructByPos[runningProcess])
	if err != nil {
		return nil, fmt.Errorf("listing the flows of the processes: %w", err)
	}
	return running, nil
}

// checkFlows names each process whose flows or types are not the activated ones.
func (p *checker) checkFlows(ctx context.Context, configured *rules.Set) {
	stored, err := p.tiers.ActiveRules(ctx, p.conn)
	if err != nil {
		p.failed(areaRules, "", err)
		return
	}
	active, _ := rules.ParseKeyRules(stored.Text) // checkRules reports unreadable rules
	if !active.HasFile() {
		return // the release that activated them has stored only the key rules
	}

	running, err := askRunning(ctx, p.conn)
	if err != nil {
		p.failed(areaRules, "", err)
		return
	}
	p.add(judgeFlows(running, configured, active))
}

func judgeFlows(running []runningProcess, configured *rules.Set, active rules.KeyRules) (fs Findings) {
	const repair = "run dedup config activate with the file that all processes should use"

	activated := active.FlowsDigest()
	for _, process := range running {
		// A process with replaced flows follows the activation sooner than it renews its note.
		if process.Flows == activated || active.Replaces(process.Flows) {
			continue
		}

		whose := "those of another file than this one"
		if process.Flows == configured.FlowsDigest() {
			whose = "those of this file"
		}
		fs.add(Warn, areaRules, repair, "%q runs with flows or types that were not activated (%s), "+
			"so its verdicts can differ from those of other processes", process.Name, whose)
	}
	return fs
}
