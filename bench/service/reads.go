package main

import (
	"context"
	"encoding/json"
	"fmt"
	"time"
)

// reads: how many SEEN one server answers at most, singly and by /batch, and how
// much of a core it and its Redis take for each. The callers share the machine.
func reads(ctx context.Context, s *stage, o options) error {
	known := int64(o.keys / o.batch * o.batch)
	say("SEEN as fast as it goes, %d callers, %s", o.oneScope, o.lasts)
	_, err := s.core(ctx, fmt.Sprintf("SEEN, %d callers at most", o.oneScope), 1, func() (float64, error) {
		return closed(ctx, o.oneScope, o.lasts, noEnd, func(ctx context.Context, n int64) error {
			at := n % known
			return s.ask(ctx, s.batchScope(at, o), fmt.Sprintf("b%d", at), "SEEN")
		})
	})
	if err != nil {
		return err
	}
	say("SEEN by /batch, %d callers, %s", o.batchers, o.lasts)
	bodies, err := s.repeated(o)
	if err != nil {
		return err
	}
	rate, err := s.batchLoad(ctx, o, batchLoad{title: fmt.Sprintf("SEEN, %d callers of /batch", o.batchers), path: batchPath, want: isSeen, body: inTurn(bodies)})
	if err == nil {
		againstNew(rate.perSecond, s.newRate)
	}
	return err
}

func (s *stage) batchScope(at int64, o options) string {
	return fmt.Sprintf("acme:batch%d", at/int64(o.batch)%16)
}

// repeated are the batches once more, written before the clock runs.
func (s *stage) repeated(o options) (bodies [][]byte, err error) {
	for n := range int64(min(o.keys/o.batch, 50)) {
		items := make([]map[string]any, o.batch)
		for i := range items {
			at := n*int64(o.batch) + int64(i)
			items[i] = item(s.batchScope(at, o), fmt.Sprintf("b%d", at))
		}
		body, err := json.Marshal(map[string]any{"items": items})
		if err != nil {
			return nil, fmt.Errorf("writing a batch: %w", err)
		}
		bodies = append(bodies, body)
	}
	return bodies, nil
}

// throughput is in answers a second, in all and per core of the server.
type throughput struct{ perSecond, perCore float64 }

// core measures a rate, and what of a core the server and Redis take for it. each is
// how many answers one request has.
func (s *stage) core(ctx context.Context, title string, each float64, measure func() (float64, error)) (t throughput, err error) {
	server, err := s.child.Usage()
	if err != nil {
		return t, err
	}
	store, err := s.redisCPU(ctx)
	if err != nil {
		return t, err
	}
	began := time.Now()
	rate, err := measure()
	if err != nil {
		return t, err
	}
	took := time.Since(began).Seconds()
	serverNow, err := s.child.Usage()
	if err != nil {
		return t, err
	}
	storeNow, err := s.redisCPU(ctx)
	if err != nil {
		return t, err
	}
	rate *= each
	of := func(cores float64) string {
		return fmt.Sprintf("%.2f cores (%.0f answers/s a core)", cores, rate/max(cores, 0.001))
	}
	fmt.Printf("%-52s %8.0f answers/s   serve %s   Redis %s\n", title, rate, of((serverNow.CPU-server.CPU).Seconds()/took), of((storeNow-store)/took))
	return throughput{rate, rate * took / (serverNow.CPU - server.CPU).Seconds()}, nil
}
