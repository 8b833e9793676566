package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"dedupledger/integration/chaos/hazard"
	"dedupledger/internal/dev/rig"
)

// operateOnCopy erases a tenant or activates other rules on a copy of the database. The model
// stays as it is, because nothing that the copy does may reach production.
func (r *run) operateOnCopy(ctx context.Context, s step) (err error) {
	if err := r.settle(ctx); err != nil {
		return err
	}
	if err := r.stop(ctx); err != nil { // a template must have no connections
		return err
	}
	r.disconnect(ctx)
	r.copies++
	staging := hazard.Staging{Path: r.program, Production: r.config(), Name: fmt.Sprint(r.id, "-copy", r.copies), Dir: r.dir, Note: r.note}
	if staging.Copy, err = r.database.Copy(ctx, "staging"); err != nil {
		return err
	}
	var refused bool
	if s.variant == "activate" {
		refused, err = staging.Activate(ctx)
	} else {
		refused, err = staging.Erase(ctx, s.variant)
	}
	r.model.counts[fmt.Sprint("copies, refused until declared: ", refused)]++
	_, undeleted := r.kafka.admin.DeleteTopics(ctx, append(staging.Topics(), staging.Name+"."+intake)...)
	if err := errors.Join(err, undeleted, staging.Copy.Drop(ctx)); err != nil {
		return err
	}
	before := r.model.counts[rulesInactive]
	if err := r.traffic(ctx, s); err != nil {
		return err
	}
	if r.model.counts[rulesInactive] > before {
		return violated("stopped by a copy", "production's key rules were no longer active")
	}
	return nil
}

// slowRecords is how many records of one scope each partition gets under slow commits.
const slowRecords = 4

// slowCommits lets two filters share one scope while commits are slow. Each record is a statement
// of its own, so they keep meeting at the scope lock, which is never stuck.
func (r *run) slowCommits(ctx context.Context, _ step) (err error) {
	if err := errors.Join(r.traffic(ctx, step{}), r.stop(ctx)); err != nil {
		return err
	}
	log := filepath.Join(r.dir, fmt.Sprint("slow-", len(r.model.records), ".log"))
	var pair []*rig.Process
	defer func() {
		for _, f := range pair {
			err = errors.Join(err, f.Stop(context.WithoutCancel(ctx)))
		}
	}()
	for slot := range 2 {
		env := []string{fmt.Sprint("DEDUP_PROCESSOR_SLOT=", slot), "DEDUP_PROCESSOR_CHUNK_RECORDS=1"}
		f, err := rig.Program{Path: r.program, Config: r.configFile(), Env: env}.Serve(log, "run")
		if err != nil {
			return err
		}
		pair = append(pair, f)
	}
	if err := r.awaitSharing(ctx, pair); err != nil {
		return err
	}
	if r.split { // then the pair runs the split stage
		if err := until(ctx, func() (bool, error) { return r.takeParts(ctx) }); err != nil {
			return err
		}
	}
	if err := r.exec(ctx, hazard.SlowCommits); err != nil {
		return err
	}
	for n := range slowRecords * int(r.kafka.topics[raw].partitions) {
		if err := r.produceTo(ctx, raw, n, r.newProbe(keyed)); err != nil {
			return err
		}
	}
	err = until(ctx, func() (bool, error) {
		// Once may be a pause of the machine.
		text, _ := os.ReadFile(log) // asked again
		if n := hazard.LockedOut(text); n > int(r.kafka.topics[raw].partitions)/2 {
			return false, violated("stalled", "partitions were set aside %d times for a lock that was not stuck", n)
		}
		err := r.observe(ctx)
		return len(r.model.awaited()) == 0, err
	})
	return errors.Join(err, r.exec(ctx, hazard.FastCommits))
}

// awaitSharing waits until each filter runs some of the partitions, and all of them run.
func (r *run) awaitSharing(ctx context.Context, filters []*rig.Process) error {
	return until(ctx, func() (bool, error) {
		running := 0
		for _, f := range filters {
			var state readiness
			_, body, _ := f.Get(ctx, "/readyz") // asked again
			if json.Unmarshal([]byte(body), &state) != nil || state.Status != "ready" || len(state.Running) == 0 {
				return false, f.Ended()
			}
			running += len(state.Running)
		}
		return running == len(r.kafka.rawPartitions()), nil
	})
}
