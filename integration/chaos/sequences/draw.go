package main

import (
	"math/rand/v2"
	"slices"
)

// draw returns the sequence of a seed. Each seed uses few messages and only some of the
// operations, so that those meet each other more often.
func draw(seed uint64, steps int) sequence {
	d := drawing{rng: rand.New(rand.NewPCG(seed, 0))}
	for i := range 2 + d.rng.IntN(2) {
		d.messages = append(d.messages, message{pick(d.rng, tenants), pick(d.rng, flows), 1 + i/2})
	}
	uses := func(flow string) bool {
		return slices.ContainsFunc(d.messages, func(m message) bool { return m.flow == flow })
	}
	always := map[string]bool{"traffic": true, "activate": uses(strict) || uses(invoice), "redrive": uses(strict)}
	var urn []operation
	for _, o := range operations() {
		if !o.custody && !o.apart && (o.partition || always[o.name] || d.rng.IntN(2) == 0) {
			urn = append(urn, slices.Repeat([]operation{o}, o.weight)...)
		}
	}
	if uses(invoice) {
		d.add("version1")
	}
	// Most sequences have a long stretch between a backup and a restore. It often begins with
	// a change that the backup does not know, so that much traffic depends on that change.
	backupAt, restoreAt := d.rng.IntN(steps/3+1), steps-d.rng.IntN(steps/2+1)
	for i := range steps {
		added := i == backupAt && d.add("backup") || i == restoreAt && d.add("restore")
		if i == backupAt+1 && !added && d.rng.IntN(3) > 0 {
			added = d.add(pick(d.rng, []string{"recreate", "recreate", "activate", "extend"}))
		}
		for !added {
			added = d.add(pick(d.rng, urn).name)
		}
	}
	return d.steps
}

// withCustody puts operations on the archive between the steps of every third seed. Release
// 0.2.0 lacks some of them, so they are drawn apart and leave the other steps as they are.
func withCustody(seed uint64, q sequence) sequence {
	if seed%3 != 0 {
		return q
	}
	rng := rand.New(rand.NewPCG(seed, 1))
	var urn []operation
	for _, o := range operations() {
		if o.custody || o.name == "erase" {
			urn = append(urn, slices.Repeat([]operation{o}, o.weight)...)
		}
	}
	history, _ := operationNamed("history")
	var mixed sequence
	for i, s := range q {
		mixed = append(mixed, s)
		if i == 0 {
			mixed = append(mixed, step{operation: history, variant: tenants[0]}, step{operation: history, variant: tenants[1]})
		} else if rng.IntN(5) < 3 {
			added := step{operation: pick(rng, urn)}
			if added.operation.variants != nil {
				added.variant = pick(rng, added.operation.variants)
			}
			mixed = append(mixed, added)
		}
	}
	return mixed
}

// withHazards puts an operation on a copy of the database into every fourth seed, and slow
// commits into every eighth. Both take long, so they are drawn apart and only once.
func withHazards(seed uint64, q sequence) sequence {
	name, has := map[uint64]string{1: "copy", 5: "copy", 2: "slow"}[seed%8]
	if !has {
		return q
	}
	rng := rand.New(rand.NewPCG(seed, 2))
	o, _ := operationNamed(name)
	added := step{operation: o}
	if o.variants != nil {
		added.variant = pick(rng, o.variants)
	}
	return slices.Insert(slices.Clone(q), len(q)-rng.IntN(len(q)/2+1), added)
}

type drawing struct {
	rng      *rand.Rand
	messages []message
	steps    sequence
}

func pick[T any](rng *rand.Rand, from []T) T { return from[rng.IntN(len(from))] }

// causes returns the earlier steps that give an operation something to do, and whether it needs one.
func (d *drawing) causes(name string) (found sequence, needed bool) {
	cause, needed := map[string]string{
		"restore": "backup", "retire": "recreate", "correct": "send", "release": "correct",
		"reopen": "send", "replay": "send", "erase": "send", "redrive": "send",
	}[name]
	for _, s := range d.steps {
		if s.operation.name == cause && (name != "redrive" || s.message.flow == strict) {
			found = append(found, s)
		}
	}
	return found, needed
}

// add appends a step of this operation, unless it would have nothing to do.
func (d *drawing) add(name string) bool {
	subject := pick(d.rng, d.messages)
	if causes, needed := d.causes(name); len(causes) > 0 {
		subject = pick(d.rng, causes).message
	} else if needed {
		return false
	}
	o, _ := operationNamed(name)
	s := step{operation: o}
	if o.message {
		s.message = subject
	}
	if o.partition {
		s.partition = d.rng.IntN(maxPartitions)
	}
	if o.variants != nil {
		s.variant = pick(d.rng, o.variants)
	}
	if name == "redrive" || name == "erase" {
		s.variant = subject.tenant
	}
	d.steps = append(d.steps, s)
	return true
}
