package inbox

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// partition runs the records of an assigned partition, in order per key, and tracks which
// are finished.
type partition struct {
	topic kadm.TopicID
	// process reports whether it finished the record.
	process func(*kgo.Record) bool
	// stop prevents further attempts, and abort cancels the running ones.
	stop, abort context.CancelFunc
	running     sync.WaitGroup

	mu        sync.Mutex
	queues    map[string][]*kgo.Record // by key; the first record is running
	next      kgo.EpochOffset          // after the last record added
	inherited []span                   // finished by an earlier owner
	changed   bool                     // since the last snapshot
}

// add queues a record, unless an earlier owner finished it.
func (p *partition) add(r *kgo.Record) (queued bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.Offset < p.next.Offset { // the log was truncated, so these offsets now hold other records
		p.inherited = nil
	}
	p.next = kgo.EpochOffset{Epoch: r.LeaderEpoch, Offset: r.Offset + 1}
	for len(p.inherited) > 0 && p.inherited[0].to <= r.Offset {
		p.inherited = p.inherited[1:]
	}
	if len(p.inherited) > 0 && p.inherited[0].from <= r.Offset {
		p.changed = true
		return false
	}
	key := string(r.Key)
	if p.queues[key] = append(p.queues[key], r); len(p.queues[key]) == 1 {
		p.running.Go(func() { p.run(key, r) })
	}
	return true
}

// run works through a key's queue. A record that it cannot finish stays first, and so holds
// back the others.
func (p *partition) run(key string, r *kgo.Record) {
	for r != nil && p.process(r) {
		r = p.finish(key)
	}
}

// finish removes a key's first record and returns the next, or nil.
func (p *partition) finish(key string) *kgo.Record {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.changed = true
	queue := p.queues[key]
	if len(queue) == 1 {
		delete(p.queues, key)
		return nil
	}
	queue[0], p.queues[key] = nil, queue[1:]
	return queue[1]
}

func (p *partition) unfinished() []*kgo.Record {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Concat(slices.Collect(maps.Values(p.queues))...)
}

// snapshot returns what to commit, and false if the last snapshot still holds.
func (p *partition) snapshot() (at kgo.EpochOffset, metadata string, changed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.changed {
		return at, "", false
	}
	p.changed = false
	// Every offset between two of these is finished.
	marks := []kgo.EpochOffset{p.next}
	for _, queue := range p.queues {
		for _, r := range queue {
			if r.Offset < p.next.Offset {
				marks = append(marks, kgo.EpochOffset{Epoch: r.LeaderEpoch, Offset: r.Offset})
			}
		}
	}
	slices.SortFunc(marks, func(a, b kgo.EpochOffset) int { return cmp.Compare(a.Offset, b.Offset) })
	var finished []span
	for i, mark := range marks[1:] {
		if from := marks[i].Offset + 1; from < mark.Offset {
			finished = append(finished, span{from, mark.Offset})
		}
	}
	for _, s := range p.inherited {
		if s.to > p.next.Offset {
			finished = append(finished, span{max(s.from, p.next.Offset), s.to})
		}
	}
	return marks[0], progress{topic: p.topic, offset: marks[0].Offset, finished: finished}.metadata(), true
}

// uncommit makes the next snapshot repeat one that could not be committed.
func (p *partition) uncommit() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.changed = true
}
