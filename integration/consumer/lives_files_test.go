package consumer

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/testwrap"
)

// The further laws of files in an unknown format.
const (
	hidden    = "an equal file under a new transport ID has no item of its own"
	versioned = "a released file is called a version"
)

// drawFiles adds a CSV file, and copies of the earlier ones. Only a retry is routine.
func (n *tenant) drawFiles() (all []*arrival) {
	sender := *n // it draws by itself, so a seed's documents have the same lives with and without files
	sender.random = rand.New(rand.NewPCG(n.seed, uint64(100+len(n.files))))
	n.files = append(n.files, &paper{tenant: &sender, id: fmt.Sprint("F", len(n.files)), unknown: true})
	for _, p := range n.files {
		for len(p.copies) == 0 || p.random.IntN(5) < 2 {
			a := p.drawTransfer()
			p.copies = append(p.copies, a)
			all = append(all, a)
		}
	}
	return all
}

func (p *paper) drawTransfer() *arrival {
	a := &arrival{of: p, flow: lifeFlows[p.random.IntN(len(lifeFlows))]}
	a.transfer = 1000*(len(p.files)+1) + len(p.copies)
	if len(p.copies) > 0 && p.random.IntN(2) == 0 {
		earlier := p.copies[p.random.IntN(len(p.copies))]
		a.flow = earlier.flow
		a.transfer = earlier.transfer
		a.routine = true
	}

	file := "order;quantity\n" + p.id + ";12\n"
	if len(p.copies)%2 == 1 {
		file = testwrap.ZIP(len(p.copies), file)
	}
	a.Record = &kgo.Record{Key: []byte(p.name + ":" + a.flow), Value: []byte(testwrap.AS4(a.transfer, file))}
	return a
}

// passedApart reports whether a file was new on two flows that did not share it yet. Only one of them
// is asked for its transport IDs later, so a retry on the other may need a review.
func (p *paper) passedApart() bool {
	firsts := 0
	for _, a := range p.copies {
		if a.output["dedup-status"] == "NEW" {
			firsts++
		}
	}
	return firsts > 1
}

// decidedFile takes the output of a file. The consumer needs each transfer at most once.
func (l *laws) decidedFile(a *arrival, clean bool) {
	switch {
	case l.observed(a):
		l.forbid(!clean, lost, a)
	case clean:
		l.forbid(l.has(a), doubled, a)
	case a.routine:
		l.forbid(a.open && !l.inDoubt(a) && !a.of.passedApart(), needlessly, a)
	default:
		l.forbid(!a.open, hidden, a)
	}
	if clean {
		l.deliver(a, a.output, false)
	}
}

func (l *laws) releasedFile(a *arrival, headers map[string]string) {
	sameTransfer := func(d delivery) bool { return d.transfer == a.transfer }
	l.forbid(slices.ContainsFunc(l.known(a), sameTransfer) && !a.of.passedApart(), doubled, a)
	l.forbid(headers["dedup-version-of"] != "", versioned, a)
	l.deliver(a, headers, false)
}
