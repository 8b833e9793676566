package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync/atomic"
	"time"

	"dedupledger/internal/dev/rig"
)

// hub is `dedup serve` of one build, with the preset and a ledger of its own.
type hub struct {
	*rig.Hub
	name     string
	attempts atomic.Int64 // one for each request, and for each item of a batch
}

// startHub serves the nth hub of a run.
func (s *stage) startHub(ctx context.Context, n int, b rig.Binary) (*hub, error) {
	path, err := s.Compile(ctx, b)
	if err != nil {
		return nil, err
	}
	h, err := s.serve(ctx, fmt.Sprint("calls", n), path, "preset: hub\n"+`flows: [{match: "*:keys", entry: api}]`)
	return &hub{Hub: h, name: filepath.Base(b.Name)}, err
}

// awaitCounts waits until PostgreSQL has counted every request exactly once.
func (h *hub) awaitCounts(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()

	var counted int64
	err := rig.Until(ctx, func() (done bool, err error) {
		counted, err = h.Counted(ctx)
		return counted == h.attempts.Load(), err
	})
	if err != nil {
		return fmt.Errorf("%s has counted %d of %d requests: %w", h.name, counted, h.attempts.Load(), err)
	}
	return nil
}

// usage is what a hub has used so far.
type usage struct {
	server   time.Duration
	postgres time.Duration // 0 unless PostgreSQL is a native process
	cached   float64       // answers from Redis
}

func (h *hub) usage(ctx context.Context) (usage, error) {
	postgres, postgresErr := h.PostgresCPU(ctx)
	server, serverErr := rig.CPUOf(h.Process.PID())
	cached, err := h.Process.Metric(ctx, "dedup_hot_repeats_total", `outcome="answered"`)
	return usage{server: server, postgres: postgres, cached: cached}, errors.Join(postgresErr, serverErr, err)
}
