package topics

import (
	"regexp/syntax"
	"slices"
)

// nameBytes is Kafka's alphabet for topic names.
const nameBytes = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

// pair is a state of the product of two automata.
type pair struct{ a, b uint32 }

// step records how a pair was reached, to reconstruct the name.
type step struct {
	from pair
	char byte
}

// common returns a shortest topic name that both programs match. It searches their
// whole product automaton, so a negative result is a proof. Assertions (^, $, \b)
// are assumed to hold, which can cause false positives but no false negatives.
func common(a, b *syntax.Prog) (name string, found bool) {
	if len(a.Inst) == 0 || len(b.Inst) == 0 {
		return "", false
	}
	seen := map[pair]step{}
	var queue []pair
	enter := func(at pair, how step) {
		for _, x := range closure(a, at.a) {
			for _, y := range closure(b, at.b) {
				p := pair{x, y}
				if _, ok := seen[p]; !ok {
					seen[p] = how
					queue = append(queue, p)
				}
			}
		}
	}
	start := pair{uint32(a.Start), uint32(b.Start)} //nolint:gosec // small programs
	enter(start, step{})
	for len(queue) > 0 {
		p := queue[0]
		queue = queue[1:]
		x, y := &a.Inst[p.a], &b.Inst[p.b]
		if x.Op == syntax.InstMatch && y.Op == syntax.InstMatch {
			return spell(seen, p), true
		}
		if x.Op == syntax.InstMatch || y.Op == syntax.InstMatch {
			continue
		}
		for i := range len(nameBytes) {
			c := nameBytes[i]
			if x.MatchRune(rune(c)) && y.MatchRune(rune(c)) {
				enter(pair{x.Out, y.Out}, step{from: p, char: c})
				break // the next state does not depend on the character
			}
		}
	}
	return "", false
}

// closure is the set of instructions that read a character or match, reached
// from pc without reading one.
func closure(p *syntax.Prog, pc uint32) []uint32 {
	var out []uint32
	seen := make(map[uint32]bool)
	stack := []uint32{pc}
	for len(stack) > 0 {
		pc := stack[len(stack)-1]
		stack = stack[:len(stack)-1]
		if seen[pc] {
			continue
		}
		seen[pc] = true
		switch in := &p.Inst[pc]; in.Op {
		case syntax.InstAlt, syntax.InstAltMatch:
			stack = append(stack, in.Arg, in.Out)
		case syntax.InstCapture, syntax.InstNop, syntax.InstEmptyWidth:
			stack = append(stack, in.Out)
		case syntax.InstFail:
		default:
			out = append(out, pc)
		}
	}
	return out
}

// spell follows the steps back to the start, whose pairs have no character.
func spell(seen map[pair]step, p pair) string {
	var back []byte
	for s := seen[p]; s.char != 0; s = seen[s.from] {
		back = append(back, s.char)
	}
	slices.Reverse(back)
	return string(back)
}
