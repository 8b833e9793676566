package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
)

// cleanup is a stack of shutdown steps. It also unwinds a failed start.
type cleanup struct {
	log   *slog.Logger
	steps []step
}

type step struct {
	name string
	undo func(context.Context) error
}

// onStop adds a step. Call it right after acquiring the resource.
func (c *cleanup) onStop(name string, undo func(context.Context) error) {
	c.steps = append(c.steps, step{name, undo})
}

// run executes all steps under one deadline and joins their errors.
func (c *cleanup) run(ctx context.Context) error {
	var errs []error
	for _, s := range slices.Backward(c.steps) {
		c.log.Debug("stopping", "what", s.name)
		if err := s.undo(ctx); err != nil {
			errs = append(errs, fmt.Errorf("stopping %s: %w", s.name, err))
		}
	}
	c.steps = nil
	return errors.Join(errs...)
}
