package send

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/command/files"
	"dedupledger/topics"
)

// Watcher is `dedup send --watch`.
type Watcher struct {
	files.Spool
	sender
	Settle time.Duration // between two scans
	Log    *slog.Logger
	// OffChannel is asked once for each flow that brings numbered documents.
	OffChannel func(c *config.Config, set *rules.Set, scope string) []string

	unsent, temporary, excluded waitingFiles
	stalled                     stalls

	polling stopwatch
	acked   map[files.Version]bool // of the claimed files
	recheck time.Time              // of the sent files
}

// Run sends files until ctx ends. It retries after every error but a ChoiceError.
func (w *Watcher) Run(ctx context.Context, metrics prometheus.Registerer) error {
	w.registerMetrics(metrics)
	w.claimed, w.acked, w.Progress = w.Sending()+"/", map[files.Version]bool{}, func(string, int64, int64) {}
	w.traffic = rules.Traffic{}
	w.Folders = []string{w.Sending()}
	defer w.disconnect()
	w.Log.Info("watching", "folder", w.In, "done", w.Done)
	for ctx.Err() == nil {
		if err := w.poll(ctx); errors.As(err, new(ChoiceError)) {
			return err
		} else if err != nil && ctx.Err() == nil {
			w.Warn(err)
			w.disconnect() // a client keeps the ID of a deleted topic
		}
		_ = wait.For(ctx, w.Settle)
	}
	return nil
}

// poll first sends what a crash or an error has left claimed.
func (w *Watcher) poll(ctx context.Context) error {
	w.polling.Store(time.Now().UnixMilli())
	defer w.polling.Store(0)

	settled := w.settled(time.Now())
	if err := w.connect(ctx); err != nil {
		return clients.ExplainKafka(w.Config.Kafka, err)
	}
	if err := w.sendClaimed(ctx); err != nil {
		return err
	}
	for _, folder := range slices.Sorted(maps.Keys(settled)) {
		for batch := range slices.Chunk(settled[folder], chunkRecords) {
			clear(w.acked)
			w.Warn(w.Claim(folder, batch))
			if err := cmp.Or(w.sendClaimed(ctx), ctx.Err()); err != nil {
				return err
			}
		}
	}
	return nil
}

// settled returns, by folder, the files that are as the last scan saw them. Their own times would
// not do: clients preserve them, and a file server has another clock.
func (w *Watcher) settled(now time.Time) map[string][]files.Version {
	found, checked := map[string][]files.Version{}, 0
	if now.After(w.recheck) {
		if found, checked = w.Grown(); len(found) == 0 {
			w.recheck = time.Now().Add(time.Duration(checked) * 2 * time.Millisecond) // keeps the checks below 1 % of a core
		}
	}

	arrived, left, err := w.ScanIn()
	w.Warn(err)
	found[w.In] = arrived
	w.temporary.update(left.Temporary)
	w.excluded.update(left.Excluded)

	unsent, _ := w.Scan(w.Sending()) // sendClaimed reports the error
	stalled := stalls{}
	for folder, list := range found {
		unsent = append(unsent, list...)
		found[folder] = w.ready(folder, list, now, stalled)
	}
	w.stalled = stalled
	w.unsent.update(unsent)
	return found
}

// sendClaimed leaves no file claimed, unless it fails.
func (w *Watcher) sendClaimed(ctx context.Context) error {
	claimed, err := w.Scan(w.Sending())
	if err != nil || len(claimed) == 0 {
		return err
	}
	w.transfers, err = w.TransfersOf(claimed)
	if err != nil {
		return err
	}

	byScope := map[topics.Scope][]files.Version{}
	for _, v := range claimed {
		if scope, bad := ScopeOf(w.Scope, v.Name); bad != nil || !v.Regular {
			err = cmp.Or(err, w.SetAside(v.Name, cmp.Or(bad, errors.New("a link, pipe or device")).Error()))
		} else if !w.acked[v] {
			byScope[scope] = append(byScope[scope], v)
		}
	}
	for scope, list := range byScope {
		if err := w.sendScope(ctx, scope, list); err != nil {
			return err
		}
	}
	if err != nil {
		return err
	} else if err = w.Finish(w.acked, w.transfers); err == nil {
		w.Log.Info("sent", "files", len(w.acked), "topic", w.topic)
	}
	return err
}

func (w *Watcher) sendScope(ctx context.Context, scope topics.Scope, list []files.Version) (err error) {
	if refused := w.nameScope(scope); refused != nil {
		for _, v := range list {
			err = cmp.Or(err, w.SetAside(v.Name, refused.Error()))
		}
		return err
	}
	w.checkTenant(ctx)

	w.Listing, w.failed = &files.Listing{}, map[string]error{}
	for _, v := range list {
		w.Listing.Paths = append(w.Listing.Paths, w.claimed+v.Name)
	}
	flow := w.scope.String()
	asked := w.traffic[flow]
	if err = w.produceAll(ctx); w.traffic[flow] && !asked {
		for _, warning := range w.OffChannel(w.Config, w.set, flow) {
			w.Log.Warn("documents can pass twice", "cause", warning)
		}
	}
	if err != nil {
		return err
	}
	for _, v := range list {
		if cause := w.failed[w.claimed+v.Name]; cause == nil {
			w.acked[v] = true
		} else if err == nil {
			err = w.giveUp(ctx, v, cause)
		}
	}
	return err
}
