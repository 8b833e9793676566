package main

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"
)

const (
	// turn is how long one side of a comparison is asked before the other is. The speed of a
	// shared machine drifts within seconds, and both sides are to meet the same.
	turn = 3 * time.Second
	// settling lets what a turn left to be written be written, and not in the other's turn.
	settling = 1200 * time.Millisecond
	// poolRequests is how many requests fillPools sends.
	poolRequests = 1000
)

// sender sends the request of that number.
type sender func(ctx context.Context, n int) error

// side is one of those that are compared; its numbers go on from turn to turn.
type side struct {
	send sender
	sent int
}

func (s *side) ask(ctx context.Context, rate int, lasts time.Duration) (latencies, error) {
	took, err := open(ctx, rate, lasts, func(ctx context.Context, n int) error { return s.send(ctx, s.sent+n) })
	s.sent += len(took)
	return took, err
}

// fillPools asks by so many callers at once that the server opens all its connections.
func (s *side) fillPools(ctx context.Context) error {
	const callers = 24
	_, err := closed(ctx, callers, time.Hour, poolRequests, func(ctx context.Context, n int64) error { return s.send(ctx, s.sent+int(n)) })
	s.sent += poolRequests
	return err
}

// pair is bare round trips and our calls, at one rate.
type pair struct {
	rate       int
	bare, ours side
}

// warmPair has asked both sides for a turn, which is not counted.
func warmPair(ctx context.Context, rate int, bare, ours sender) (*pair, error) {
	syscall.Sync() // or commits wait for what builds and earlier phases have written
	p := &pair{rate, side{send: bare}, side{send: ours}}
	if err := errors.Join(p.bare.fillPools(ctx), p.ours.fillPools(ctx)); err != nil {
		return nil, err
	}
	_, _, err := p.inTurns(ctx, turn)
	return p, err
}

// inTurns asks each side for so long in all.
func (p *pair) inTurns(ctx context.Context, lasts time.Duration) (bare, ours latencies, err error) {
	for ; lasts > 0; lasts -= turn {
		b, err := p.bare.ask(ctx, p.rate, min(turn, lasts))
		if err != nil {
			return nil, nil, err
		}
		o, err := p.ours.ask(ctx, p.rate, min(turn, lasts))
		if err != nil {
			return nil, nil, err
		}
		bare, ours = append(bare, b...), append(ours, o...)
		<-time.After(settling)
	}
	slices.Sort(bare)
	slices.Sort(ours)
	return bare, ours, nil
}
