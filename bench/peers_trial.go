package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/dev/rig"
)

// warmUpShare leaves the first fifth of the records untimed, for rebalances and
// the JVM's compiler.
const warmUpShare = 5

// trial is one run of one lane.
type trial struct {
	*stage
	load  workload
	sums  []uint32 // of the distinct messages
	built string
	label string
	cache string // address of this trial's Redis
}

// name is part of the names of the trial's topics and group.
func (t *trial) name() string { return t.id + "-" + t.label }

func (t *trial) resends() int64 { return t.load.records - int64(len(t.sums)) }

// trialResult has only defects if the workload kills the lane.
type trialResult struct {
	figures
	defects defects
	servers serverCPU // per message
}

// laneResult holds a lane's trials of one workload, up to its first failure.
type laneResult struct {
	lane
	trials []trialResult
	err    error
}

// add runs a trial and reports its result.
func (r *laneResult) add(ctx context.Context, t *trial) {
	began := time.Now()
	got, err := t.run(ctx, r.lane)
	if r.err = err; err != nil {
		say("%s %s failed: %v", t.load.name, t.label, err)
		return
	}
	r.trials = append(r.trials, got)
	text := got.defects.String()
	if t.load.kills == 0 {
		text = fmt.Sprintf("%.0f msg/s on %.2f cores", got.PerSecond, got.busyCores())
	}
	say("%s %s: %s (%s)", t.load.name, t.label, text, time.Since(began).Round(time.Second))
}

func (t *trial) run(ctx context.Context, l lane) (r trialResult, err error) {
	redis, err := t.Services.StartRedis(ctx)
	if err != nil {
		return r, err
	}
	defer redis.Close()
	t.cache = redis.Addr()
	j, err := l.prepare(t, ctx)
	if err != nil {
		return r, err
	}
	defer j.remove(context.WithoutCancel(ctx))
	t.checkpoint(ctx)
	if t.load.kills > 0 {
		err = t.drainWithKills(ctx, j)
	} else {
		r, err = t.drainTimed(ctx, j)
	}
	if err != nil {
		return r, err
	}
	r.defects, err = t.verify(ctx, j, t.sums)
	if err != nil {
		return r, err
	}
	switch {
	case j.check != nil:
		err = j.check(r.defects)
	case t.load.kills == 0:
		err = r.defects.err()
	}
	return r, err
}

// runUntil starts the job, samples it from one count of committed records to
// another, and sends it SIGKILL. atEdge is called at the first and last sample.
func (t *trial) runUntil(ctx context.Context, j *job, from, to int64, atEdge func(pid int)) ([]rig.Sample, error) {
	child, err := rig.Program{Path: j.program, Env: j.env}.Start(filepath.Join(t.Dir, j.group+".log"), j.args...)
	if err != nil {
		return nil, fmt.Errorf("did not start: %w", err)
	}
	d := rig.Drain{Records: to, Began: func() { atEdge(child.PID()) }, Done: func(ctx context.Context) (int64, error) {
		if n := t.Committed(ctx, j.group); n >= from {
			return n, nil
		}
		return 0, nil
	}}
	samples, err := d.Watch(ctx, child)
	if err != nil {
		return nil, errors.Join(err, child.Kill())
	}
	atEdge(child.PID())
	return samples, child.Kill()
}

func (t *trial) drainTimed(ctx context.Context, j *job) (r trialResult, err error) {
	var edges []serverCPU
	samples, err := t.runUntil(ctx, j, t.load.records/warmUpShare, t.load.records, func(pid int) {
		edges = append(edges, readServerCPU(pid))
	})
	if err != nil {
		return r, err
	}
	if r.figures = figuresOf(samples); r.Messages == 0 {
		return r, errors.New("too few records to time")
	}
	for i := range r.servers {
		r.servers[i] = (edges[1][i] - edges[0][i]) / float64(r.Messages)
	}
	return r, nil
}

// drainWithKills kills the job at even intervals, each time after new progress.
func (t *trial) drainWithKills(ctx context.Context, j *job) error {
	for life := range t.load.kills + 1 {
		done := t.Committed(ctx, j.group)
		if done >= t.load.records {
			return fmt.Errorf("too few records: all were committed before kill %d", life)
		}
		to := max(done+1, t.load.records*(life+1)/(t.load.kills+1))
		if _, err := t.runUntil(ctx, j, 0, to, func(int) {}); err != nil {
			return err
		}
		if err := t.evictMembers(ctx, j.group); err != nil {
			return err
		}
	}
	return nil
}

// evictMembers saves waiting for a killed process's session timeout.
func (s *stage) evictMembers(ctx context.Context, group string) error {
	described, err := s.Admin.DescribeGroups(ctx, group)
	if err != nil {
		return fmt.Errorf("describing group %s: %w", group, err)
	}
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group = group
	for _, m := range described[group].Members {
		req.Members = append(req.Members, kmsg.LeaveGroupRequestMember{MemberID: m.MemberID, InstanceID: m.InstanceID})
	}
	resp, err := req.RequestWith(ctx, s.Kafka)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("emptying group %s: %w", group, err)
	}
	return nil
}
