package admin

import (
	"context"
	"fmt"
	"time"

	"github.com/sethvargo/go-retry"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// heldOutputsGone is the reason code of a partition blocked because retention deleted the
// outputs it must recover from.
const heldOutputsGone = "outputs_gone"

// Terms holds the risks that the operator accepts in a repair.
type Terms struct {
	Assume    Assumption // outcome of records whose outputs are gone
	AcceptGap bool       // continue without unrecoverable records
	ResumeAt  *int64     // with AssumeCommitted: the first record that was not committed
}

// Repair unblocks partitions whose outputs were deleted. topic "" and partition -1 select
// all. It stores where recovery starts and what is assumed committed. The filter resumes
// within 10 seconds, or at its next start.
func (s *Stores) Repair(ctx context.Context, o Order, topic string, partition int32, t Terms) (*Report, error) {
	return retry.DoValue(ctx, wait.AtMost(recheckWait, retry.NewConstant(recheckWait/200)), func(ctx context.Context) (*Report, error) {
		return s.repairHeld(ctx, o, topic, partition, t)
	})
}

// recheckWait is how long Repair waits for a filter that is checking a blocked partition again.
const recheckWait = 30 * time.Second

// requireSettled fails with a retryable error if the partition only seems unblocked: every
// 10 seconds its session takes a new token, and records the block again a moment later.
func (s *Stores) requireSettled(ctx context.Context, state ledger.PartitionState) error {
	if state.LastBlocked != heldOutputsGone {
		return nil
	}
	g, err := s.offset(ctx, state.Group, state)
	if err != nil || g.ours && !g.ledgerLostCommits(state) {
		return err
	}
	return retry.RetryableError(refuse(state, "it was blocked, and no filter has finished checking it again: try again while a filter runs"))
}

func (s *Stores) repairHeld(ctx context.Context, o Order, topic string, partition int32, t Terms) (*Report, error) {
	return s.apply(ctx, "repair", o, func(ctx context.Context) (*plan, error) {
		all, err := s.Ledger.PartitionStates(ctx)
		if err != nil {
			return nil, fmt.Errorf("reading partition positions: %w", err)
		}
		names, err := s.topicNames(ctx)
		if err != nil {
			return nil, err
		}
		p := &plan{place: "*", detail: map[string]any{"assume": string(t.Assume), "acceptGap": t.AcceptGap}}
		if t.ResumeAt != nil {
			p.detail["resumeAt"] = *t.ResumeAt
		}
		if topic != "" {
			p.place = topic
		}
		if partition >= 0 {
			p.place = fmt.Sprintf("%s/%d", topic, partition)
		}
		rows := 0
		for _, state := range all {
			if name, there := names[state.Partition.Topic]; !there || topic != "" && name != topic || partition >= 0 && state.Partition.Partition != partition {
				continue
			}
			if rows++; state.Unfiltered && topic == "" {
				continue
			}
			if state.Blocked == "" {
				if err := s.requireSettled(ctx, state); err != nil {
					return nil, err
				}
				continue
			}
			if state.Blocked != heldOutputsGone {
				p.leaveBlocked(state, fmt.Sprintf("blocked with reason %q, which repair does not handle: %s", state.Blocked, state.BlockedWhy))
				continue
			}
			if err := s.repair(ctx, p, state, o, t); err != nil {
				return nil, err
			}
		}
		if topic != "" && rows == 0 {
			return nil, fmt.Errorf("%s has no position: the filter has never processed it", p.place)
		}
		if len(p.changes) == 0 && len(p.acts) == 0 {
			p.note = "already done: no partition is blocked by deleted outputs"
		}
		return p, nil
	})
}

func (s *Stores) repair(ctx context.Context, p *plan, state ledger.PartitionState, o Order, t Terms) error {
	if state.Group != s.Group {
		return refuse(state, "it is filtered by group %q, not %q (kafka.group): use that group's configuration", state.Group, s.Group)
	}
	g, err := s.offset(ctx, state.Group, state)
	if err != nil {
		return err
	}
	start, end, err := s.bounds(ctx, state)
	if err != nil {
		return err
	}
	outs, err := s.recoveryOffsets(ctx, state)
	if err != nil {
		return err
	}
	c := ledger.Change{Partition: state.Partition, Token: state.Token, Blocked: true, Outputs: outs}
	need := ""
	switch {
	case g.ours && t.Assume == AssumeAborted:
		return refuse(state, "the group's offset proves that everything up to %d is committed: write --assume committed, or leave it out", g.at.Offset)
	case g.ours && t.ResumeAt != nil && *t.ResumeAt != g.at.Offset:
		return refuse(state, "the group's offset proves that exactly the records before %d are committed: leave out --resume-at", g.at.Offset)
	case g.ours:
		if !t.AcceptGap {
			need = fmt.Sprintf("%s are committed, but cannot all be recovered (%s): use --accept-gap to continue without them; resends of keys missing from the ledger will be NEW",
				recordRange(state.Committed.Offset, g.at.Offset), state.BlockedWhy)
			break
		}
		p.report(state, "recovers from the remaining outputs and resumes at %d", g.at.Offset)
	case t.ResumeAt != nil:
		if c.To, err = s.resumeAt(ctx, state, t, start, end); err != nil {
			return err
		}
		p.report(state, "the records before %d count as committed; resumes there or after the last remaining output", *t.ResumeAt)
	case t.Assume == AssumeCommitted:
		c.To = &state.Decided
		p.report(state, "everything decided, up to %d, counts as committed; resumes at %d or after the last remaining output", state.Decided.Offset, state.Decided.Offset)
	case t.Assume == AssumeAborted && start.Offset > state.Committed.Offset && !t.AcceptGap:
		need = fmt.Sprintf("%s were deleted and cannot be reprocessed: use --accept-gap to resume after them and record a gap", recordRange(state.Committed.Offset, start.Offset))
	case t.Assume == AssumeAborted:
		p.report(state, "records decided from %d on count as aborted; reprocessing starts after the last remaining output", state.Committed.Offset)
	default:
		need = fmt.Sprintf("cannot tell whether %s have outputs (%s): use --assume committed (not reprocessed; lost if they were not committed) or --assume aborted (reprocessed; duplicated if they were committed). "+
			"--assume committed resumes at %d; if consumers have fewer or more records than that, as after a restore, add --resume-at with the first offset that they lack",
			recordRange(state.Committed.Offset, state.Decided.Offset), state.BlockedWhy, state.Decided.Offset)
	}
	switch {
	case need == "":
		p.changes = append(p.changes, c)
	case o.DryRun:
		p.leaveBlocked(state, need)
	default:
		return refuse(state, "%s", need)
	}
	return nil
}

// resumeAt returns the position that the operator names. The decided offset is no answer if a
// session had committed one batch and only registered the next, or if a restore has set it back.
func (s *Stores) resumeAt(ctx context.Context, state ledger.PartitionState, t Terms, start, end kadm.ListedOffset) (*ledger.Position, error) {
	switch to := *t.ResumeAt; {
	case to > end.Offset:
		return nil, refuse(state, "--resume-at %d is past the log end offset %d", to, end.Offset)
	case to < state.Committed.Offset:
		return nil, refuse(state, "--resume-at %d: the ledger knows that the records before %d are committed", to, state.Committed.Offset)
	case to < start.Offset && !t.AcceptGap:
		return nil, refuse(state, "%s were deleted and cannot be reprocessed: use --accept-gap to resume after them and record a gap", recordRange(to, start.Offset))
	}
	at, err := resume.Resolve(ctx, s.admin(), *t.ResumeAt, start, end)
	return &at, err
}

// recordRange names the offsets before end. After a restore the ledger may know no end.
func recordRange(start, end int64) string {
	if end <= start {
		return fmt.Sprintf("the records from %d on", start)
	}
	return fmt.Sprintf("records %d..%d", start, end-1)
}

// recoveryOffsets returns the output offsets to recover from: the stored ones, or the log start
// if that is later. It sets OutputsTaken so that missing outputs are not recorded as a
// gap.
func (s *Stores) recoveryOffsets(ctx context.Context, state ledger.PartitionState) (ledger.Outputs, error) {
	outs, err := s.boundOutputs(ctx, state)
	if err != nil {
		return nil, err
	}
	layout, err := topics.Check(ctx, s.admin(), s.Router, state.Topic)
	if layout == nil {
		return nil, fmt.Errorf("%s: finding its output topics: %w", partitionName(state), err)
	}
	route, err := s.Router.Route(state.Topic)
	if err != nil {
		return nil, fmt.Errorf("%s: finding its output topics: %w", partitionName(state), err)
	}
	for _, topic := range layout.Outputs(route) {
		starts, err := s.admin().ListStartOffsets(ctx, topic)
		if err != nil {
			return nil, fmt.Errorf("listing log starts of %s: %w", topic, err)
		}
		for n, l := range starts[topic] {
			if l.Err != nil {
				return nil, fmt.Errorf("listing the log start of %s/%d: %w", topic, n, l.Err)
			}
			if l.Offset > outs[topic][n] {
				if outs[topic] == nil {
					outs[topic] = map[int32]int64{}
				}
				outs[topic][n] = l.Offset
			}
		}
	}
	if outs[state.Topic] == nil {
		outs[state.Topic] = map[int32]int64{}
	}
	outs[state.Topic][ledger.OutputsTaken] = 1
	return outs, nil
}
