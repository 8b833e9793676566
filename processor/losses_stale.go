package processor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// After a restart, failover or restore, PostgreSQL may lack keys that are in clean. A partition
// is stale until its owner has recovered it and marked it in sync (markInSync). No record is
// registered while a stale partition may feed its ledger scope. Otherwise:
//
//	K reaches clean from partition 0, and PostgreSQL loses its row
//	partition 1 has nothing to recover and starts first
//	a resend of K on partition 1 is NEW
//
// A partition that waits for this is started and marked in sync like any other, and only its
// fetching is paused. So no wait depends on another wait.

const (
	// waitsRecovery is the reason code of a partition that waits for stale ones.
	waitsRecovery = "awaits_recovery"

	staleRecheck = 200 * time.Millisecond
	quietWait    = 2 * time.Second // a shorter wait follows every restart, and is not reported
	shownStale   = 10
)

// staleSet holds the partitions that are stale on one server. While the server ID stays the same
// no commit is lost, so the set only shrinks, unless receipts bring back positions.
type staleSet struct {
	server  string // "" until it was read
	changes int64  // Processor.serverChanges when a batch last confirmed the server
	checked time.Time
	listed  map[ledger.Partition]bool // the positions that existed when it was read
	parts   map[ledger.Partition]*stalePartition
}

// stalePartition is a raw partition whose committed records PostgreSQL may lack.
type stalePartition struct {
	topicPartition
	id    ledger.Partition
	route topics.Route           // zero if unknown, which allows any scope
	row   *ledger.PositionRow    // nil if absent
	moved time.Time              // when its decided offset last changed
	held  string                 // the reason code if it is blocked
	scan  *scopeScan             // the running scan, or nil
	fed   map[string]scopesFound // by tenant; nil unless a scan has narrowed the route

	scanned bool
	rescan  time.Time // earliest retry of a failed scan
}

// peersOf returns a name for all ledger scopes in which a tenant's documents are looked up.
func peersOf(tenant string) string { return tenant + ":*" }

// mayFeed reports whether the partition may have lost a record in the ledger scope of k.
func (sp *stalePartition) mayFeed(rules Rules, k ledger.Key) bool {
	shares := func(scope topics.Scope) bool {
		if scope.String() == k.Scope {
			return true
		}
		if k.Scope == peersOf(scope.Tenant) {
			return !rules.ScopeRules(&sp.route).Listed() // a listed topic has no documents
		}
		return k.Key != "" && rules.ScopeRules(&topics.Route{}).LedgerScope(scope, k.Key) == k.Scope
	}
	tenant, _, _ := strings.Cut(k.Scope, ":")
	switch {
	case sp.route.Tenant != "" && sp.route.Tenant != tenant:
		return false
	case sp.route.Fixed():
		return shares(sp.route.Scope)
	case sp.route.TenantFrom != "": // it is never scanned, so it may feed its flow of any tenant
		return shares(topics.Scope{Tenant: tenant, Flow: sp.route.Flow})
	case sp.fed == nil:
		return true
	}
	for scope := range sp.fed[tenant] {
		if shares(scope) {
			return true
		}
	}
	return false
}

// feeders returns the stale partitions that may feed the ledger scope of k.
func (ld *lossDetector) feeders(k ledger.Key) (found []*stalePartition) {
	for _, sp := range ld.stale.parts {
		if sp.mayFeed(ld.cfg.Decoder, k) {
			found = append(found, sp)
		}
	}
	return found
}

// refreshStale reads which partitions are stale, if the server has changed or some still are.
func (ld *lossDetector) refreshStale(ctx context.Context) error {
	watched := ld.proc.server.Load()
	serverChanged := watched != nil && *watched != ld.stale.server
	recheckDue := len(ld.stale.parts) > 0 && time.Since(ld.stale.checked) >= staleRecheck
	neverRead := ld.stale.server == ""
	if !neverRead && !serverChanged && !recheckDue {
		return nil
	}
	ld.stale.checked = time.Now()
	server, inSync, err := ld.cfg.Ledger.Positions.PositionsInSync(ctx)
	if err != nil {
		return err
	}
	if server != ld.stale.server || ld.stale.overlooks(inSync) {
		ld.forgetStale()
		if ld.stale.parts, err = ld.findStale(ctx, inSync); err != nil {
			return err
		}
		ld.stale.server = server
		ld.stale.listed = inSync
	}
	ld.dropStale(func(sp *stalePartition) bool { return inSync[sp.id] })
	return ld.narrowStale(ctx)
}

// overlooks reports whether a stale position has appeared since the set was read. A partition is marked
// in sync only after the receipts were repeated, so the set cannot become empty before that is seen.
func (s *staleSet) overlooks(inSync map[ledger.Partition]bool) bool {
	for id, is := range inSync {
		if _, listed := s.listed[id]; !is && !listed && s.parts[id] == nil {
			return true
		}
	}
	return false
}

// forgetStale makes the next check read the set again.
func (ld *lossDetector) forgetStale() {
	ld.dropStale(func(*stalePartition) bool { return true })
	ld.stale = staleSet{}
}

func (ld *lossDetector) dropStale(match func(*stalePartition) bool) {
	maps.DeleteFunc(ld.stale.parts, func(_ ledger.Partition, sp *stalePartition) bool {
		drop := match(sp)
		if drop && sp.scan != nil {
			sp.scan.cancel()
		}
		return drop
	})
}

// checkStale returns errAwaitsRecovery if a stale partition may feed the scope of a record. The
// record's partition then waits.
func (ld *lossDetector) checkStale(ctx context.Context, b *batch) (err error) {
	// Some registrations cannot be corrected (see checkAliases), so checkAnswerServer would come too late.
	changes := ld.proc.serverChanges.Load()
	mustConfirmServer := b.checkFirst || changes != ld.stale.changes
	if ld.stale.server != "" && mustConfirmServer {
		server, err := ld.cfg.Ledger.Positions.Server(ctx)
		if err != nil {
			return err
		}
		if server != ld.stale.server {
			ld.forgetStale()
		}
		ld.stale.changes = changes
	}
	if err := ld.refreshStale(ctx); err != nil || len(ld.stale.parts) == 0 {
		return err
	}
	waits := map[*part]bool{}
	for i := range b.items {
		it := &b.items[i]
		if len(it.reg.Keys) == 0 || waits[it.part] {
			continue
		}
		key := it.reg.Keys[0]
		if it.reg.HasPeers() && len(ld.feeders(key)) == 0 {
			key = ledger.Key{Scope: peersOf(ledger.Tenant(key.Scope))}
		}
		if len(ld.feeders(key)) > 0 {
			it.part.wait = &recoveryWait{key: key, since: time.Now()}
			waits[it.part], err = true, errAwaitsRecovery
		}
	}
	return err
}

// checkAnswerServer drops a batch that another server has registered than the one that
// checkStale knew. Recovery closes the rows that it should not have got.
func (ld *lossDetector) checkAnswerServer(a *ledger.Answer) error {
	if ld.stale.server == "" || a.Server == "" || a.Server == ld.stale.server {
		return nil
	}
	ld.forgetStale()
	return errAwaitsRecovery
}

// recoveryWait is a partition's wait for stale partitions.
type recoveryWait struct {
	key           ledger.Key // of the record that waits; without Key, it stands for all records of the route
	since, logged time.Time
	why           string // set once the wait is reported
}

// awaitStale pauses the running partitions that must wait, and resumes those that no longer must.
// It saves fetching and dropping a batch where the route alone shows that any record would wait.
func (ld *lossDetector) awaitStale(ctx context.Context) {
	var started, paused, resumed []*part
	for _, p := range ld.assigned.parts {
		if p.phase == running {
			started = append(started, p)
		}
	}
	if len(started) == 0 {
		return
	}
	if err := ld.refreshStale(ctx); err != nil { // the next batch reports it
		ld.log.Debug("looking for stale partitions failed", "error", err)
	}
	for _, p := range started {
		if p.wait == nil && len(ld.stale.parts) == 0 {
			continue
		}
		wait := p.wait
		if wait == nil {
			wait = &recoveryWait{key: anyKeyOf(ld.router.routes[p.topic]), since: time.Now()}
		}
		switch awaited := ld.feeders(wait.key); {
		case len(awaited) > 0:
			p.wait, paused = wait, append(paused, p)
			ld.reportWait(p, awaited)
		case p.wait != nil:
			if p.wait, resumed = nil, append(resumed, p); wait.why != "" {
				ld.log.Info("the partition no longer waits for a recovery", "topic", p.topic, "partition", p.partition)
			}
		}
	}
	ld.kafka.pause(paused)
	if len(resumed) > 0 {
		ld.kafka.seek(resumed)
	}
}

// anyKeyOf returns a key that a stale partition may feed only if it may feed every scope of the route.
func anyKeyOf(route *topics.Route) ledger.Key {
	if route.Fixed() {
		return ledger.Key{Scope: route.Scope.String()}
	}
	return ledger.Key{Scope: route.Tenant + ":"}
}

// reportWait describes a long wait for /readyz, and logs it once a minute.
func (ld *lossDetector) reportWait(p *part, awaited []*stalePartition) {
	if time.Since(p.wait.since) < quietWait {
		return
	}
	names := make([]string, len(awaited))
	for i, sp := range awaited {
		if names[i] = fmt.Sprintf("%s/%d", sp.topic, sp.partition); sp.held != "" {
			names[i] += " (" + sp.held + ")"
		}
	}
	slices.Sort(names)
	if more := len(names) - shownStale; more > 0 {
		names = append(names[:shownStale], fmt.Sprintf("and %d more", more))
	}
	list := strings.Join(names, ", ")
	p.wait.why = "PostgreSQL may lack keys of its next record's scope until these partitions have recovered: " + list
	if time.Since(p.wait.logged) >= time.Minute {
		p.wait.logged = time.Now()
		ld.log.Warn("PostgreSQL may lack records of partitions that feed the same scope; waiting for their recovery",
			"topic", p.topic, "partition", p.partition, "awaited", list)
	}
}
