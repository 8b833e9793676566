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

// decidedFile takes the output of a file. The consumer needs each transfer at most once.
func (l *laws) decidedFile(a *arrival, clean bool) {
	switch {
	case l.observed(a):
		l.forbid(!clean, lost, a)
	case clean:
		l.forbid(l.has(a), doubled, a)
	case a.routine:
		l.forbid(a.open && !l.inDoubt(a), needlessly, a)
	default:
		l.forbid(!a.open, hidden, a)
	}
	if clean {
		l.deliver(a, a.output, false)
	}
}

func (l *laws) releasedFile(a *arrival, headers map[string]string) {
	sameTransfer := func(d delivery) bool { return d.transfer == a.transfer }
	l.forbid(slices.ContainsFunc(l.known(a), sameTransfer), doubled, a)
	l.forbid(headers["dedup-version-of"] != "", versioned, a)
	l.deliver(a, headers, false)
}
