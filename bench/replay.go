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
	set, err := s.prepare(ctx, "replay", s.create)
	if err != nil {
		return err
	}
	defer s.dropTopics(context.WithoutCancel(ctx), append(set.outputs, s.raw)...)
	defer s.drop(ctx, set.db)
	filter, err := s.drainWith(ctx, set.group, set.program, set.log, "run")
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stdout, "filter  %9d records  %7.0f records/s\n", s.o.messages, filter.PerSecond)
	for i, divisor := range []int64{10, 1, 1} {
		if i == 2 {
			if err := s.changeRules(ctx, set); err != nil {
				return err
			}
		}
		args := []string{"replay", "-o", "json", "--topic", s.raw, "--reason", "benchmark", "--id", fmt.Sprint("r", i)}
		for p, n := range s.offsets(ctx, set.group, s.raw) {
			args = append(args, "--offsets", fmt.Sprintf("%d:0-%d", p, n/divisor))
		}
		began := time.Now()
		r, used, err := replay(set.program.Cmd(ctx, args...))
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

func (s *stage) changeRules(ctx context.Context, set *setting) error {
	text, err := os.ReadFile(set.config)
	if err == nil {
		err = os.WriteFile(set.config, append(text, `flows: [{match: "*:*", namespace: changed}]`...), 0o600)
	}
	if err != nil {
		return err
	}
	fmt.Fprintln(os.Stdout, "after a change of rules:")
	_, err = set.program.Command(ctx, "config", "activate", "--reason", "benchmark")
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
