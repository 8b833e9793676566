package main

import (
	"math/rand/v2"
	"slices"
	"strings"
)

// withFailover gives two seeds in five a failover, and a third of those a second one.
func withFailover(seed uint64, q sequence) sequence {
	rng := rand.New(rand.NewPCG(seed, 3))
	if rng.IntN(5) >= 2 {
		return q
	}

	q = withUnwanted(rng, q)
	if rng.IntN(2) == 0 {
		q = withSpare(rng, q)
	}

	at := between(rng, len(q)/2+1, len(q))
	before := withLags(rng, q[:at], q.firstTopics())
	after := q[at:]
	if rng.IntN(3) == 0 {
		at = between(rng, 0, len(after))
		after = slices.Concat(withLags(rng, after[:at], q.firstTopics()), drawFailover(rng), after[at:])
	}
	return slices.Concat(before, drawFailover(rng), after)
}

// between returns a number from low to high, both included.
func between(rng *rand.Rand, low, high int) int { return low + rng.IntN(high-low+1) }

func drawFailover(rng *rand.Rand) sequence {
	var options []string
	add := func(option string, oneIn int) {
		if rng.IntN(oneIn) == 0 {
			options = append(options, option)
		}
	}

	add(fromBackup, 2)
	add(keepMissing, 4)
	add(earlyStart, 3)
	add(recentMirror, 2)
	return sequence{stepOf("failover", strings.Join(options, " "))}
}

// withUnwanted adds up to four skips, tombstones and rejections.
func withUnwanted(rng *rand.Rand, q sequence) sequence {
	names := []string{"skip", "reject"}
	if !q.has("copy") { // a staging copy must not name production's topic in topics.scopes
		names = append(names, "tombstone")
	}

	q = slices.Clone(q)
	for range rng.IntN(5) {
		added := stepOf(pick(rng, names), "")
		added.partition = rng.IntN(maxPartitions - 1) // a resend takes the next
		if added.operation.message {
			added.message = message{pick(rng, tenants), pick(rng, flows), 1}
		}
		if added.operation.variants != nil {
			added.variant = pick(rng, added.operation.variants)
		}
		q = slices.Insert(q, between(rng, 1, len(q)), added)
	}
	return q
}

// withSpare sends half of the messages to the spare topic.
func withSpare(rng *rand.Rand, q sequence) sequence {
	for i, s := range q {
		if s.sends() && rng.IntN(2) == 0 {
			q[i].partition += maxPartitions
		}
	}
	return q
}

// lagSteps is how many steps before a failover the mirror can stop.
const lagSteps = 10

// withLags draws for each partition whether and when its mirror stops. One mirror in four is complete.
func withLags(rng *rand.Rand, q sequence, raws []string) sequence {
	if rng.IntN(4) == 0 {
		return q
	}

	q = slices.Clone(q)
	for _, role := range append([]string{clean, duplicates, deadLetter, intake, orders}, raws...) {
		for n := range maxPartitions {
			if rng.IntN(3+n*n) > 0 { // few sequences have the later partitions
				continue
			}
			added := stepOf("lag", role+pick(rng, []string{"", "", oneMore}))
			added.partition = n
			q = slices.Insert(q, between(rng, max(0, len(q)-lagSteps), len(q)), added)
		}
	}

	if rng.IntN(2) == 0 { // then every stopped partition of raw and clean misses something
		q = append(q, stepOf("traffic", ""))
	}
	return q
}
