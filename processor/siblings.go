package processor

import (
	"context"
	"time"
)

// runLoop runs a session's loop. At shutdown it returns only when the other loops
// have ended too, so that the client stays in the group until then. Otherwise:
//
//	a rebalance begins
//	an idle session closes its client without rejoining or leaving
//	another session's last commit waits for the rebalance timeout
func (p *Processor) runLoop(stop, work context.Context, s *session) error {
	p.loops.Add(1)
	err := s.run(stop, work)
	p.loops.Add(-1)
	p.loopEnded.notify()
	if err == nil {
		p.awaitLoops(work)
	}
	return err
}

// awaitLoops waits, at most for the shutdown grace period, until no loop runs.
func (p *Processor) awaitLoops(work context.Context) {
	timeout := time.After(p.cfg.ShutdownGrace)
	for ended := p.loopEnded.next(); p.loops.Load() > 0; ended = p.loopEnded.next() {
		select {
		case <-ended:
		case <-work.Done():
			return
		case <-timeout:
			return
		}
	}
}
