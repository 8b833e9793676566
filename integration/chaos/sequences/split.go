package main

import (
	"context"
	"fmt"
	"maps"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
)

const intake = raw + ".intake"

// files is what has gone through the split stage. A file has two messages, and its tag is the
// negative number of the first.
type files struct {
	sent    int
	waiting map[message]bool
	parts   map[message][]byte
	again   map[message]bool // parts that a failover may split once more
	rawLost bool             // with it goes the last proof that a file was split
}

// sendFile leaves a file waiting during whatever is done to the stopped filter.
func (r *run) sendFile(ctx context.Context) error {
	f := &r.kafka.files
	one, two := message{probeTenant, batch, 2*f.sent + 1}, message{probeTenant, batch, 2*f.sent + 2}
	rec := one.record(0, -one.number)
	file, parts := invariants.Batch(fmt.Sprint("file", f.sent), rec.Value, two.payload(0))
	rec.Topic, rec.Value = r.kafka.topics[intake].name, file
	f.parts[one], f.parts[two] = parts[0], parts[1]
	f.sent, f.waiting[one], f.waiting[two] = f.sent+1, true, true
	return r.kafka.client.ProduceSync(ctx, rec).FirstErr()
}

// takeParts gives the model the parts in raw, and reports whether no file waits.
func (r *run) takeParts(ctx context.Context) (bool, error) {
	f := &r.kafka.files
	if len(f.waiting) == 0 {
		return true, nil
	}
	err := r.kafka.read(ctx, func(_ string, rec *kgo.Record) error {
		var part int
		if n, _ := fmt.Sscan(invariants.Header(rec, "split-part"), &part); n == 0 {
			return nil
		}
		m := message{probeTenant, batch, part - 1 - tagOf(rec)}
		if err := f.take(m); err != nil {
			return err
		}
		r.model.counts["parts"]++
		r.model.records = append(r.model.records, &record{tag: tagOf(rec), message: m, value: f.parts[m], at: r.kafka.addressOf(raw, rec)})
		return nil
	}, raw)
	return len(f.waiting) == 0, err
}

// take notes a part in raw. Files are split in order.
func (f *files) take(m message) error {
	if !f.waiting[m] && !f.again[m] && !f.rawLost {
		return violated("split again", "%s is in raw twice", m)
	}
	delete(f.waiting, m)
	delete(f.again, m)

	for earlier := range f.waiting {
		if earlier.number < m.number {
			return violated("not split", "%s is in raw, but not %s", m, earlier)
		}
	}
	return nil
}

// failOver expects the split stage to start at the first mirrored file that lacks a part.
func (f *files) failOver(m *model, copied []*mirrored) {
	waited := maps.Clone(f.waiting)
	clear(f.waiting)
	f.again = map[message]bool{}

	doubtful := false
	all := mirroredParts(copied)
	m.failover.stopsAtFile = stopsAtFile(m, all)
	for _, parts := range all {
		doubtful = doubtful || !m.mirrorHas(parts[0]) || !m.mirrorHas(parts[1])

		for _, part := range parts {
			f.again[part] = doubtful
			if waited[part] || !f.rawLost && !m.mirrorHas(part) && !m.reachedClean(part) {
				f.waiting[part] = true
			}
		}
	}
}

// mirroredParts returns the two messages of each file that the mirror has.
func mirroredParts(copied []*mirrored) (all [][2]message) {
	for _, file := range copied {
		if file.role == intake {
			first := -tagOf(file.Record)
			all = append(all, [2]message{{probeTenant, batch, first}, {probeTenant, batch, first + 1}})
		}
	}
	return all
}

// stopsAtFile follows docs/operator/fail-over-to-a-mirror.md: a file without an output
// stays out only if raw has a later file's part.
func stopsAtFile(m *model, all [][2]message) (beforeDelivery bool) {
	inDoubt := false
	for _, parts := range all {
		switch {
		case !m.mirrorHas(parts[0]) || !m.mirrorHas(parts[1]):
			inDoubt = true
		case m.rawHas(parts[0]) || m.rawHas(parts[1]):
			inDoubt = false
			beforeDelivery = false
		case inDoubt:
			beforeDelivery = true
		}
	}
	return beforeDelivery
}

// addIntake creates the intake topic before the first start.
func (r *run) addIntake(ctx context.Context) error {
	if !r.split || r.kafka.topics[intake] != nil {
		return nil
	}
	r.kafka.files.waiting, r.kafka.files.parts = map[message]bool{}, map[message][]byte{}
	if err := r.kafka.create(ctx, intake, 1); err != nil {
		return err
	}
	return r.sendFile(ctx)
}
