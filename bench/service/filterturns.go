package main

import (
	"context"
	"errors"
	"time"
)

// turnTotals is the filter's work alone (0) and beside other work (1).
type turnTotals struct{ records, seconds [2]float64 }

func (t *turnTotals) rate(turn int) float64 { return t.records[turn] / t.seconds[turn] }

// drainInTurns drains one backlog while pauses alternate with work, so that the machine's own
// changes affect both alike.
func (s *stage) drainInTurns(ctx context.Context, pause time.Duration, t *turnTotals, work func() error) (err error) {
	base, _, err := s.awaitDecided(ctx, 0)
	if err != nil {
		return err
	}
	filter, err := s.startFilter(ctx, s.sink())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, filter.Kill()) }()
	from, began, err := s.awaitDecided(ctx, base+backlog/6)
	if err != nil {
		return err
	}
	for turn, start := 0, began; time.Since(start) < 30*time.Second; turn = 1 - turn {
		if turn == 0 {
			time.Sleep(pause)
		} else if err := work(); err != nil {
			return err
		}
		to, ended, err := s.awaitDecided(ctx, 0)
		if err != nil || to >= base+backlog {
			return err
		}
		t.records[turn] += float64(to - from)
		t.seconds[turn] += ended.Sub(began).Seconds()
		from, began = to, ended
	}
	return nil
}
