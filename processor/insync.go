package processor

import (
	"context"
	"slices"
	"time"

	"dedupledger/ledger"
)

// The interval and timeout for polling the PostgreSQL server ID.
const (
	serverEvery   = time.Second
	timeoutServer = 5 * time.Second
)

// watchServer detects a PostgreSQL restart, failover or restore, even while idle.
// API requests for scopes fed by Kafka get no verdict until the sessions have
// marked their partitions in sync on the new server.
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

// markInSync marks started partitions as in sync with Kafka, once per server ID.
// If a row differs from what the session last wrote, PostgreSQL has lost commits
// and the start offset is resolved again.
func (s *session) markInSync(ctx context.Context) {
	var ps []*part
	var as []ledger.Advance
	now := s.proc.server.Load()
	for _, p := range s.parts {
		started := p.phase == running || p.phase == blocked && p.inSyncOn != ""
		if started && (p.inSyncOn == "" || now != nil && p.inSyncOn != *now) {
			ps, as = append(ps, p), append(as, p.advance(p.decided))
		}
	}
	if len(ps) == 0 || time.Now().Before(s.inSyncRetry) {
		return
	}
	server, refused, err := s.cfg.Ledger.Positions.Vouch(ctx, as)
	if err != nil { // the next batch reports the same failure
		s.inSyncRetry = time.Now().Add(serverEvery)
		s.log.Debug("marking positions in sync failed", "partitions", len(ps), "error", err)
		return
	}
	s.inSyncRetry = time.Time{}
	s.at("positions vouched for")
	var lost []*part
	for _, p := range ps {
		if p.inSyncOn = server; !slices.Contains(refused, p.id) {
			continue
		}
		if p.phase == running {
			lost = append(lost, p)
		}
		p.inSyncOn, p.again = "", time.Time{}
	}
	if len(lost) == 0 {
		return
	}
	s.log.Info("positions changed in PostgreSQL; resolving start offsets again", "partitions", len(lost))
	for _, p := range lost {
		p.retry(0)
	}
	s.kafka.pause(lost)
	s.m.partitions(s.index, s.parts)
}
