package processor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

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
// no commit is lost, so the set only shrinks.
type staleSet struct {
	server  string // "" until it was read
	changes int64  // Processor.serverChanges when a batch last confirmed the server
	checked time.Time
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

// mayFeed reports whether the partition may have lost a record in the ledger scope of k.
func (sp *stalePartition) mayFeed(keyer topics.Keyer, k ledger.Key) bool {
	shares := func(scope topics.Scope) bool {
		if scope.String() == k.Scope {
			return true
		}
		return k.Key != "" && keyer.LedgerScope(scope, k.Key) == k.Scope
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
		if sp.mayFeed(ld.cfg.Keyer, k) {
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
	if server != ld.stale.server {
		ld.forgetStale()
		if ld.stale.parts, err = ld.findStale(ctx, inSync); err != nil {
			return err
		}
		ld.stale.server = server
	}
	ld.dropStale(func(sp *stalePartition) bool { return inSync[sp.id] })
	return ld.narrowStale(ctx)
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

// findStale lists the stale partitions that a filter can still recover. A restore may have lost a
// position too. The group's marker then shows the partition, unless the offsets were reset, so the
// session also counts its own partitions that have no row.
func (ld *lossDetector) findStale(ctx context.Context, inSync map[ledger.Partition]bool) (map[ledger.Partition]*stalePartition, error) {
	all, err := ld.listPositions(ctx)
	if err != nil {
		return nil, err
	}
	offsets, err := ld.kafka.adm.FetchOffsets(ctx, ld.cfg.Group)
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return nil, fmt.Errorf("reading the group's offsets: %w", err)
	}
	found := map[ledger.Partition]*stalePartition{}
	add := func(topic string, id ledger.Partition) {
		if !inSync[id] && id.Topic != (ledger.TopicID{}) {
			found[id] = &stalePartition{topicPartition: topicPartition{topic, id.Partition}, id: id, moved: time.Now()}
		}
	}
	for _, o := range offsets.Sorted() {
		if m, err := topics.ParseMarker(o.Metadata); err == nil && m.Ledger == ld.cfg.Ledger.ID {
			add(o.Topic, ledger.Partition{Topic: m.Topic, Partition: o.Partition})
		}
	}
	for _, p := range ld.assigned.parts {
		if p.phase != blocked {
			add(p.topic, p.id)
		}
	}
	for id, row := range all {
		add(row.Topic, id)
	}
	return found, ld.routeStale(ctx, found, all)
}

// routeStale gives this group's partitions their routes, and removes those of deleted topics. For a
// topic outside this configuration, the ledger says whether another process recovers it.
func (ld *lossDetector) routeStale(ctx context.Context, found map[ledger.Partition]*stalePartition, all positions) error {
	names := map[string]bool{}
	for _, sp := range found {
		if ld.cfg.Router.IsRaw(sp.topic) {
			names[sp.topic] = true
		}
	}
	layout, err := topics.FetchLayout(ctx, ld.kafka.adm, slices.Collect(maps.Keys(names))...)
	if err != nil {
		return err
	}
	routes := map[string]topics.Route{}
	for name := range names {
		if route, err := ld.cfg.Router.Route(name); err == nil { // otherwise its owner blocks it
			routes[name] = *route
		}
	}
	for id, sp := range found {
		sp.route = routes[sp.topic]
		if row := all[id]; row != nil {
			ofOtherGroup := row.Group != ld.cfg.Group
			ofOtherProcess := !names[sp.topic]
			if ofOtherGroup || ofOtherProcess {
				continue
			}
		}
		if current, _ := layout.ID(sp.topic); current != id.Topic {
			delete(found, id)
		}
	}
	return nil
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
		if len(it.reg.Keys) > 0 && !waits[it.part] && len(ld.feeders(it.reg.Keys[0])) > 0 {
			it.part.wait = &recoveryWait{key: it.reg.Keys[0], since: time.Now()}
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
