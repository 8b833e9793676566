package intake

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
)

const (
	pauseTime = 3 * time.Second
	saveEvery = 10 * time.Second // an idle position, so that a restore of PostgreSQL is noticed
	maxStarts = 8                // at a time
)

type partition struct {
	topic  string
	number int32
}

func (w partition) asSet() map[string][]int32 { return map[string][]int32{w.topic: {w.number}} }

// part is an assigned partition. It is fetched only while it is running.
type part struct {
	partition
	position
	running bool
	due     time.Time    // of its next start or save
	start   chan located // nil unless locate is under way
}

type located struct {
	position
	err error
}

// assignment is shared with franz-go's callbacks. It wraps the balancer to see each full
// assignment, because the callbacks can miss a revoke.
type assignment struct {
	kgo.GroupBalancer
	mu     sync.Mutex
	parts  map[partition]*part
	gained bool
}

// ParseSyncAssignment is called for each SyncGroup response.
func (a *assignment) ParseSyncAssignment(b []byte) (map[string][]int32, error) {
	kept, err := a.GroupBalancer.ParseSyncAssignment(b)
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.parts, func(w partition, _ *part) bool { return !slices.Contains(kept[w.topic], w.number) })
	return kept, err
}

func (a *assignment) onAssigned(_ context.Context, cl *kgo.Client, added map[string][]int32) {
	cl.PauseFetchPartitions(added)
	a.mu.Lock()
	defer a.mu.Unlock()
	for topic, numbers := range added {
		for _, n := range numbers {
			a.parts[partition{topic, n}], a.gained = &part{partition: partition{topic, n}}, true
		}
	}
}

// refresh takes over the latest assignment.
func (x *session) refresh(ctx context.Context) {
	a := &x.assigned
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.gained {
		x.background.Go(func() { resume.AbortAbandoned(ctx, x.cl, x.Kafka.SplitGroup(), x.Log) })
	}
	x.mine, a.gained = maps.Clone(a.parts), false
}

// startWaiting locates partitions in the background, because that can take long. It reports
// whether any is under way.
func (x *session) startWaiting(ctx context.Context) (busy bool) {
	for _, p := range x.mine {
		if !p.running && p.start == nil && time.Now().After(p.due) {
			result, was := make(chan located, 1), p.position
			p.start = result
			x.background.Go(func() {
				x.starts <- struct{}{}
				defer func() { <-x.starts }()
				at, err := x.locate(ctx, p.partition, was)
				result <- located{at, err}
			})
		}
		select {
		case r := <-p.start:
			if p.start = nil; r.err == nil {
				p.position, p.running, p.due = r.position, true, time.Now().Add(saveEvery)
				x.seek(p)
				x.cl.ResumeFetchPartitions(p.asSet())
			} else if errors.Is(r.err, errUnsettled) || errors.Is(r.err, ledger.ErrFenced) {
				x.suspend(p, pauseTime/10)
			} else {
				p.Token = r.Token
				x.block(ctx, p, r.Partition, r.err)
			}
		default:
			busy = busy || p.start != nil
		}
	}
	return busy
}

func (x *session) seek(p *part) {
	x.cl.SetOffsets(map[string]map[int32]kgo.EpochOffset{p.topic: {p.number: {Epoch: p.next.Epoch, Offset: p.next.Offset}}})
}

// suspend has a partition located again.
func (x *session) suspend(p *part, wait time.Duration) {
	p.running, p.due = false, time.Now().Add(wait)
	x.cl.PauseFetchPartitions(p.asSet())
}

// block lets the other partitions go on, and `dedup skip` change this one.
func (x *session) block(ctx context.Context, p *part, id ledger.Partition, why error) {
	x.suspend(p, pauseTime)
	x.warn("files wait in an intake topic", p.topic, "topic", p.topic, "partition", p.number, "why", why)
	token := p.Token
	x.background.Go(func() { _, _ = x.Positions.Block(ctx, id, token, "split", why.Error()) }) // the next try repeats it
}

// pause blocks the partition of rec, and aborts the transaction. A wait for the ledger's recovery
// ends by itself, so it is not stored as a block, which an operator would try to repair.
func (x *session) pause(ctx context.Context, rec *kgo.Record, why error) error {
	switch p := x.mine[partition{rec.Topic, rec.Partition}]; {
	case !p.running:
	case errors.Is(why, ledger.ErrBehind):
		x.suspend(p, pauseTime)
		x.warn("files wait in an intake topic until the ledger has recovered", p.topic, "topic", p.topic, "partition", p.number)
	default:
		x.block(ctx, p, p.Partition, why)
	}
	return errAgain
}

// save stores the committed offsets. It fails after an operator's change, an activation or a restore.
func (x *session) save(ctx context.Context) {
	var parts []*part
	var advances []ledger.Advance
	for _, p := range x.mine {
		if p.running && (p.Decided != p.Committed || time.Now().After(p.due)) {
			parts, advances = append(parts, p), append(advances, p.Advance)
		}
	}
	if len(parts) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	err := x.Positions.Flush(ctx, advances)
	for _, p := range parts {
		p.Decided = p.Committed
		p.due = time.Now().Add(saveEvery)
		if err != nil {
			x.suspend(p, 0)
		}
	}
}
