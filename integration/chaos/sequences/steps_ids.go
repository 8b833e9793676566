package main

import (
	"context"
	"math/rand/v2"
	"slices"
)

// noEntry stands for a topic that topics.ids does not list.
const noEntry = "none"

// idEntries are the entries that the topic orders can have.
var idEntries = []string{"dedup-key", "header:" + refHeader, "/id", noEntry}

// keyVariants has the variant of the key that each entry gives. Without one, dedup-key counts.
var keyVariants = map[string]int{noEntry: 0, "dedup-key": 0, "header:" + refHeader: 1, "/id": 2}

// setID adds, changes or removes the entry of orders. A running filter must follow the activation.
func (r *run) setID(ctx context.Context, s step) error {
	r.model.id = s.variant
	if err := r.configure(); err != nil {
		return err
	}
	return r.activate(ctx, step{})
}

// withIDs turns one message of every third seed into an order, and changes its topic's entry
// up to three times. Half of those seeds add the entry before the topic exists.
func withIDs(seed uint64, q sequence) sequence {
	rng := rand.New(rand.NewPCG(seed, 4))
	first := slices.IndexFunc(q, func(s step) bool { return s.operation.partition && s.operation.message })
	if rng.IntN(3) > 0 || first < 0 || q.has("copy") { // a staging copy needs other topics
		return q
	}

	q = slices.Clone(q)
	replaced := q[first].message
	order := message{replaced.tenant, orders, 1 + rng.IntN(2)}
	for i := range q {
		if q[i].message == replaced {
			q[i].message = order
		}
	}

	for range 1 + rng.IntN(3) {
		resend := stepOf(pick(rng, []string{"send", "resend", "correct"}), "")
		resend.message = order
		resend.partition = rng.IntN(maxPartitions)
		q = slices.Insert(q, between(rng, first+1, len(q)), stepOf("id", pick(rng, idEntries)), resend)
	}
	if rng.IntN(2) == 0 {
		q = slices.Insert(q, first, stepOf("id", pick(rng, idEntries[:len(idEntries)-1])))
	}
	return q
}
