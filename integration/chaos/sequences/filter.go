package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"
)

func (r *run) start() (err error) {
	if r.filter == nil {
		r.inSync = false
		r.filter, err = r.dedup().With("GOMAXPROCS=2").Start(r.logFile(), "run")
	}
	return err
}

func (r *run) stop(ctx context.Context) error {
	if r.filter == nil {
		return nil
	}
	err := r.filter.Stop(ctx)
	if r.filter = nil; err != nil {
		return fmt.Errorf("stopping the filter: %w", err)
	}
	if r.split {
		_, err = r.takeParts(ctx)
		err = errors.Join(err, r.sendFile(ctx))
	}
	return errors.Join(err, r.observe(ctx))
}

// get returns the body of a response, or nothing if the filter does not answer.
func (r *run) get(ctx context.Context, route string) []byte {
	_, body, _ := r.filter.Get(ctx, route) // callers ask again
	return []byte(body)
}

// getRetrying repeats a request that got 503, as a client must. After a restore, the pool can have closed connections.
func (r *run) getRetrying(ctx context.Context, route string) ([]byte, error) {
	var last string
	err := until(ctx, func() (bool, error) {
		code, body, err := r.filter.Get(ctx, route)
		last = body
		return code != http.StatusServiceUnavailable, err
	})
	return []byte(last), err
}

// readiness is the body of /readyz.
type readiness struct {
	Status   string
	Starting map[string]string
	Running  []string
	Held     []blockedPartition
}

type blockedPartition struct{ Partition, Reason, Why string }

// blocks reports whether a partition waits for an operator.
func (s *readiness) blocks(name string) bool {
	return slices.ContainsFunc(s.Held, func(b blockedPartition) bool { return b.Partition == name && b.Reason != "awaits_recovery" })
}

// probeTenant sends the records that show a partition at work.
const probeTenant = "probe"

// settle starts the filter and waits until it is ready and every record has its output or an excuse.
func (r *run) settle(ctx context.Context) error {
	if !r.inSync || r.filter == nil {
		r.model.starting()
	}
	if err := r.await(ctx); err != nil {
		return err
	}
	if r.doubtful {
		r.doubtful = false
		if err := r.probe(ctx); err != nil {
			return err
		}
		if err := r.await(ctx); err != nil {
			return err
		}
	}
	r.inSync = true
	r.model.started(r.kafka.rawPartitions())
	if len(r.sent) > 0 {
		return violated("sent unasked", "%s was sent as %s %s", r.sent[0].of, r.sent[0].status, r.sent[0].replayID)
	}
	return r.checkHolds(ctx)
}

// rulesPatience is how long a filter may report other key rules before the operator activates
// them again. It normally repeats a lost activation by itself.
const rulesPatience = 6 * time.Second

const rulesInactive = "reported: key rules are not active"

func (r *run) await(ctx context.Context) error {
	var body []byte
	rulesMatched := time.Now()
	err := until(ctx, func() (bool, error) {
		if err := errors.Join(r.addIntake(ctx), r.start()); err != nil {
			return false, err
		}
		if err := r.filter.Ended(); err != nil {
			return false, violated("filter ended", "%v", err)
		}
		var state readiness
		if answer := r.get(ctx, "/readyz"); json.Unmarshal(answer, &state) == nil {
			body = answer
		}
		if err := r.observe(ctx); err != nil {
			return false, err
		}
		if state.Starting["rules"] == "" {
			rulesMatched = time.Now()
		} else if time.Since(rulesMatched) > rulesPatience {
			r.model.counts[rulesInactive]++
			rulesMatched = time.Now()
			_, err := r.mustSucceed(ctx, []string{"config", "activate"}, r.accepted()...)
			return false, err
		}
		if len(state.Held) > 0 {
			return false, r.unblock(ctx, state)
		}
		if recovering, err := r.awaitDeleted(ctx); recovering || err != nil {
			return false, err
		}
		if len(r.kafka.files.waiting) > 0 || state.Status != "ready" || len(state.Running) < len(r.kafka.rawPartitions()) {
			return false, nil
		}
		err := r.observeGaps(ctx)
		return len(r.model.awaited())+len(r.model.unexplained) == 0, err
	})
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return violated("no output", "waited in vain for %v; /readyz says %s", r.model.awaited(), body)
	}
	return err
}

// awaitDeleted reports whether a deleted raw topic is yet to be recovered. It retires one that the filter cannot recover.
func (r *run) awaitDeleted(ctx context.Context) (bool, error) {
	if r.deletedRaw == nil {
		return false, nil
	}
	if err := r.connect(ctx); err != nil {
		return false, err
	}
	var stale, blocked bool
	err := r.db.QueryRow(ctx, `select count(*) > 0, bool_or(held_claim = claim and held = 'predecessor') is true
		from dedup_filtered_positions() where topic_id::text = any($1) and known_by <> dedup_server()`, r.deletedRaw).Scan(&stale, &blocked)
	if err != nil || !blocked {
		return stale, err
	}
	r.model.counts["blocked: a deleted topic"]++
	return true, r.retire(ctx, step{})
}

// unblock follows docs/operator/runbook.md, "A partition is blocked". It stops the filter, because a
// start is quicker than the next check of a blocked partition. Every batch of a run is committed.
func (r *run) unblock(ctx context.Context, state readiness) error {
	if err := r.stop(ctx); err != nil {
		return err
	}
	for _, held := range state.Held {
		r.note("%s is blocked: %s", held.Partition, held.Why)
		r.model.counts["blocked: "+held.Reason]++
		switch held.Reason {
		case "predecessor":
			if r.deletedRaw == nil {
				return violated("blocked", "every replaced topic was retired: %s", held.Why)
			}
			return r.retire(ctx, step{})
		case "outputs_gone":
			for p, name := range r.kafka.rawPartitions() {
				if name == held.Partition {
					r.model.outputsGone(p)
				}
			}
			r.doubtful = true
			if _, err := r.mustSucceed(ctx, []string{"repair", held.Partition, "--accept-gap"}, "--assume=committed"); err != nil {
				return err
			}
		default:
			return violated("blocked", "no operation explains %s: %s", held.Reason, held.Why)
		}
	}
	return nil
}
