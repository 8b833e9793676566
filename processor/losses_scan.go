package processor

import (
	"context"
	"errors"
	"time"

	"dedupledger/ledger"
	"dedupledger/topics"
)

// Where records name their scope, a stale partition may feed any. If it does not recover soon, the
// session reads the scopes of its doubtful records from the raw topic, so that all others go on.

const (
	// stalePatience is how long a stale partition may make no progress before it is scanned.
	stalePatience = 10 * time.Second
	// maxScannedScopes bounds memory. With more, the partition may feed any scope.
	maxScannedScopes = 10_000
)

// scopesFound are the scopes in which a stale partition may have lost records; see stalePartition.
type scopesFound map[topics.Scope]bool

// scopeScan runs on its own goroutine, which owns fed and err until it closes done.
type scopeScan struct {
	cancel func()
	done   chan struct{}
	fed    map[string]scopesFound // by tenant; nil if unknown, empty if nothing was lost
	err    error
}

// narrowStale follows the progress of the stale partitions, and scans those that make none.
func (ld *lossDetector) narrowStale(ctx context.Context) error {
	if len(ld.stale.parts) == 0 {
		return nil
	}
	all, err := ld.listPositions(ctx)
	if err != nil {
		return err
	}
	var due []*stalePartition
	room := maxRecoveries // each scan needs a client too
	for id, sp := range ld.stale.parts {
		sp.follow(all[id], ld.assigned.parts[sp.topicPartition])
		ld.takeScan(sp)
		stalled := sp.held != "" || time.Since(sp.moved) >= stalePatience
		switch {
		case sp.scan != nil:
			room--
		case sp.fed != nil && len(sp.fed) == 0:
			delete(ld.stale.parts, id)
		case stalled && sp.row != nil && sp.row.Group != ld.cfg.Group: // its topic may be on another cluster
			ld.log.Warn("a partition of another group is not recovered; if PostgreSQL lost its records, their resends can be NEW. "+
				"If the topic is no longer consumed, run dedup topics retire", "topic", sp.topic, "partition", sp.partition, "group", sp.row.Group)
			delete(ld.stale.parts, id)
		case stalled && !sp.scanned && time.Now().After(sp.rescan):
			due = append(due, sp)
		}
	}
	for _, sp := range due[:min(len(due), room)] {
		ld.startScan(sp)
	}
	return nil
}

// follow takes the partition's state from its row, and from the session if it owns the partition.
func (sp *stalePartition) follow(row *ledger.PartitionState, own *part) {
	sp.held = ""
	if row != nil {
		if sp.row != nil && sp.row.Decided != row.Decided {
			sp.moved = time.Now()
		}
		sp.row = &row.PositionRow
		sp.held = row.Blocked
	}
	if own != nil && own.phase == blocked {
		sp.held = own.reason
	}
}

func (ld *lossDetector) startScan(sp *stalePartition) {
	ctx, cancel := context.WithCancel(ld.backgroundCtx)
	scan, copied := &scopeScan{cancel: cancel, done: make(chan struct{})}, *sp
	sp.scan = scan
	ld.background.Go(func() {
		defer close(scan.done)
		defer cancel()
		scan.fed, scan.err = ld.scanScopes(ctx, &copied)
	})
}

// takeScan applies the result of a finished scan.
func (ld *lossDetector) takeScan(sp *stalePartition) {
	if sp.scan == nil {
		return
	}
	select {
	case <-sp.scan.done:
	default:
		return
	}
	if err := sp.scan.err; err != nil {
		ld.log.Debug("reading the scopes of a stale partition failed", "topic", sp.topic, "partition", sp.partition, "error", err)
	}
	sp.fed, sp.scanned, sp.rescan, sp.scan = sp.scan.fed, sp.scan.err == nil, time.Now().Add(stalePatience), nil
}

// scanScopes returns the scopes of the records that PostgreSQL may lack, or nil if retention has
// deleted some of those records.
func (ld *lossDetector) scanScopes(ctx context.Context, sp *stalePartition) (map[string]scopesFound, error) {
	p := &part{topicPartition: sp.topicPartition, id: sp.id}
	offsets, err := ld.cluster.groupOffsets(ctx, []*part{p})
	if err != nil {
		return nil, err
	}
	g, stable := offsets[p]
	if !stable {
		return nil, errors.New("a transaction is open on its offset")
	}
	if sp.row == nil && !g.ours {
		delivered, err := ld.hasDelivered(ctx, sp)
		if err != nil {
			return nil, err
		}
		if !delivered {
			return map[string]scopesFound{}, nil
		}
	}
	b, err := ld.cluster.rawBounds(ctx, []*part{p})
	if err != nil {
		return nil, err
	}
	logStart, logEnd, err := b.of(p)
	if err != nil {
		return nil, err
	}
	from, to := sp.doubtful(g, logEnd.Offset)
	switch {
	case from >= to:
		return map[string]scopesFound{}, nil
	case from < logStart.Offset, to > logEnd.Offset, !sp.route.NamesScope():
		return nil, nil //nolint:nilnil // the route is all that is known
	}
	return ld.readScopes(ctx, sp, from, to)
}

// hasDelivered looks in clean for this ledger's output of a partition that has neither a position nor a marker.
func (ld *lossDetector) hasDelivered(ctx context.Context, sp *stalePartition) (bool, error) {
	if sp.route.Clean == "" {
		return false, nil
	}
	if others, err := ld.isOthers(ctx, sp.topic); others || err != nil {
		return false, err
	}
	w := &recovery{
		cluster: ld.cluster, p: part{topicPartition: sp.topicPartition, id: sp.id}, l: recoveryRange{probe: true, verify: true},
		partitions: []topicPartition{{sp.route.Clean, -1}}, // so each real partition counts as elsewhere
	}
	if err := w.askEpochs(ctx); err != nil {
		return false, err
	}
	if err := w.noteOutputEnds(ctx); err != nil {
		return false, err
	}
	return w.hasOutputElsewhere(ctx)
}

// doubtful returns the offsets of the records that may be in clean and not in PostgreSQL. Unless
// the partition is blocked, its owner may yet commit a batch that the former server registered.
func (sp *stalePartition) doubtful(g groupOffset, logEnd int64) (from, to int64) {
	exact := g.ours && sp.held != ""
	switch {
	case exact && decideStart(g, sp.row).kind == startAt:
		return 0, 0
	case sp.row != nil:
		from = sp.row.Committed.Offset
	}
	if exact {
		return from, g.at.Offset
	}
	return from, logEnd
}

func (ld *lossDetector) readScopes(ctx context.Context, sp *stalePartition, from, to int64) (map[string]scopesFound, error) {
	r, err := ld.proc.openRanges(sp.span(from, to))
	if err != nil {
		return nil, err
	}
	defer r.Close()
	fed := map[string]scopesFound{}
	count := 0
	for !r.Done() {
		records, err := r.Poll(ctx)
		if err != nil {
			return nil, err
		}
		for _, rec := range records {
			scope, err := topics.ParseScope(string(ld.cfg.Input.Scope(rec)))
			if err != nil || fed[scope.Tenant][scope] { // a record without a scope has no key
				continue
			}
			if count++; count > maxScannedScopes {
				return nil, nil //nolint:nilnil // too many to keep
			}
			if fed[scope.Tenant] == nil {
				fed[scope.Tenant] = scopesFound{}
			}
			fed[scope.Tenant][scope] = true
		}
	}
	return fed, nil
}
