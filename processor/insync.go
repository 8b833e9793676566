package processor

import (
	"context"
	"slices"
	"time"

	"dedupledger/ledger"
)

// serverEvery is how often a process asks which server PostgreSQL is; timeoutServer
// how long it waits, beside the sessions.
const (
	serverEvery   = time.Second
	timeoutServer = 5 * time.Second
)

// watchServer notices that PostgreSQL failed over, was started again or put back, also
// while nothing comes. Callers of the API wait for it (ledger.Call): their scopes get
// no verdict until the sessions have vouched for their partitions on the new server.
func (p *Processor) watchServer(ctx context.Context) {
	t := time.NewTicker(serverEvery)
	defer t.Stop()
	for {
		asked, cancel := context.WithTimeout(ctx, timeoutServer)
		server, err := p.cfg.Ledger.Positions.Server(asked)
		cancel()
		if err == nil {
			p.server.Store(&server)
		}
		select {
		case <-ctx.Done():
			return
		case <-t.C:
		}
	}
}

// vouch tells the rows of partitions that were placed that nothing of theirs is
// missing, once per server. Where a row is not as it was left the rule is applied
// again, as after a refused flush: PostgreSQL has lost commits.
func (s *session) vouch(ctx context.Context) {
	var ps []*part
	var as []ledger.Advance
	now := s.proc.server.Load()
	for _, p := range s.parts {
		placed := p.phase == running || p.phase == held && p.vouched != ""
		if placed && (p.vouched == "" || now != nil && p.vouched != *now) {
			ps, as = append(ps, p), append(as, p.advance(p.d))
		}
	}
	if len(ps) == 0 || time.Now().Before(s.vouchAgain) {
		return
	}
	server, refused, err := s.cfg.Ledger.Positions.Vouch(ctx, as)
	if err != nil { // what is consumed meets it too, and tells it
		s.vouchAgain = time.Now().Add(serverEvery)
		s.log.Debug("positions were not vouched for", "partitions", len(ps), "error", err)
		return
	}
	s.vouchAgain = time.Time{}
	s.at("positions vouched for")
	var lost []*part
	for _, p := range ps {
		if p.vouched = server; !slices.Contains(refused, p.id) {
			continue
		}
		if p.phase == running {
			lost = append(lost, p)
		}
		p.vouched, p.again = "", time.Time{}
	}
	if len(lost) == 0 {
		return
	}
	s.log.Info("the position rule is applied again: rows are not as they were left", "partitions", len(lost))
	for _, p := range lost {
		p.retry(0)
	}
	s.kafka.pause(lost)
	s.m.partitions(s.index, s.parts)
}
