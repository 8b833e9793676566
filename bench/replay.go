package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"time"

	"dedupledger/bench/traffic"
	"dedupledger/client"
	"dedupledger/internal/dev/rig"
)

// runReplay filters the topic, then replays a tenth of it, all of it, and all of it again
// after a change of rules has given every record another key.
func (s *stage) runReplay(ctx context.Context) error {
	if err := s.fill(ctx); err != nil {
		return err
	}
	defer s.DropTopics(ctx, s.raw)
	h, err := s.install(ctx, "replay")
	if err != nil {
		return err
	}
	defer h.Remove(ctx)
	filter, err := drainHub(ctx, h, s.Committing(h.ID.Group(), s.o.messages))
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stdout, "filter  %9d records  %7.0f records/s\n", s.o.messages, filter.PerSecond)
	for i, divisor := range []int64{10, 1, 1} {
		if i == 2 {
			if err := changeRules(ctx, h); err != nil {
				return err
			}
		}
		args := []string{"replay", "-o", "json", "--topic", s.raw, "--reason", "benchmark", "--id", fmt.Sprint("r", i)}
		for p, n := range s.offsets(ctx, h.ID.Group(), s.raw) {
			args = append(args, "--offsets", fmt.Sprintf("%d:0-%d", p, n/divisor))
		}
		began := time.Now()
		r, used, err := replay(h.Program.Cmd(ctx, args...))
		if err != nil {
			return err
		}
		if want := s.o.messages - traffic.Resends(s.o.messages); divisor == 1 && r.Counts.New != want {
			return fmt.Errorf("the replay sent %d records, not %d", r.Counts.New, want)
		}
		rate := float64(r.Total) / time.Since(began).Seconds()
		fmt.Fprintf(os.Stdout, "replay  %9d records  %7.0f records/s  %.2f of the filter  CPU %s  peak %d MiB\n", r.Total, rate, rate/filter.PerSecond, used.CPU, used.Peak>>20)
	}
	return nil
}

func changeRules(ctx context.Context, h *rig.Hub) error {
	if err := h.WriteRules(`flows: [{match: "*:*", namespace: changed}]`); err != nil {
		return err
	}
	fmt.Fprintln(os.Stdout, "after a change of rules:")
	_, err := h.Program.Command(ctx, "config", "activate", "--reason", "benchmark")
	return err
}

// replay runs the command and returns its last resource usage.
func replay(c *exec.Cmd) (r client.Replay, used rig.Usage, err error) {
	var out bytes.Buffer
	c.Stdout, c.Stderr = &out, os.Stderr
	if err := c.Start(); err != nil {
		return r, used, fmt.Errorf("starting the replay: %w", err)
	}
	ended := make(chan error, 1)
	go func() { ended <- c.Wait() }()
	for {
		select {
		case err := <-ended:
			err = errors.Join(err, json.Unmarshal(out.Bytes(), &r))
			return r, used, err
		case <-time.After(20 * time.Millisecond):
			if u, err := rig.UsageOf(c.Process.Pid); err == nil {
				used = u
			}
		}
	}
}
