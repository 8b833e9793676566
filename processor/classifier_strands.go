package processor

// A statement keeps one of PostgreSQL's cores busy, and its session waits for it. So a long batch is
// divided into strands, which are registered at the same time. Two strands share no partition, whose
// position only one statement may move, and no ledger scope, whose records keep their order.

// span is the items from..to of a batch, without the last.
type span struct{ from, to int }

func (s span) empty() bool { return s.from == s.to }

// strands divides items into at most n spans of similar length. None of several is shorter than least.
func strands(items []item, n, least int) []span {
	n = min(n, len(items)/least)
	if n <= 1 {
		return []span{{0, len(items)}}
	}

	var all []span
	from := 0
	cuts := independentCuts(items)
	for i, cut := range cuts[:len(cuts)-1] {
		left := n - len(all)
		ideal := from + (len(items)-from)/left
		nextIsNearer := cuts[i+1]-ideal < ideal-cut && len(items)-cuts[i+1] >= least
		longEnough := cut-from >= least && len(items)-cut >= least
		if left > 1 && longEnough && !nextIsNearer {
			all = append(all, span{from, cut})
			from = cut
		}
	}
	return append(all, span{from, len(items)})
}

// independentCuts returns the indexes at which no partition and no ledger scope has items on
// both sides. The last is len(items).
func independentCuts(items []item) (cuts []int) {
	partEnds := map[*part]int{}
	scopeEnds := map[string]int{}
	for from, run := range runs(items) {
		end := from + len(run)
		partEnds[run[0].part] = end
		for i := range run {
			for _, scope := range run[i].reg.Locks() {
				scopeEnds[scope] = end
			}
		}
	}

	reach := 0
	for from, run := range runs(items) {
		reach = max(reach, partEnds[run[0].part])
		for i := range run {
			for _, scope := range run[i].reg.Locks() {
				reach = max(reach, scopeEnds[scope])
			}
		}
		if reach == from+len(run) {
			cuts = append(cuts, reach)
		}
	}
	return cuts
}
