package consumer

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/program"
	"dedupledger/internal/dev/testwrap"
)

const (
	rounds        = 8 // each has a step of adoption, then copies, then releases and rejections
	tenantsPerHub = 25
)

var lifeFlows = []string{"as2", "sftp", "van"}

// tenant is the life that one seed draws. Its steps are numbers of rounds.
type tenant struct {
	partner
	seed                     uint64
	name                     string
	imports                  bool
	wraps                    bool // its hub has key version 6, so it gets packages and unknown files
	opensTar                 bool // its hub has key version 7
	as2Enforces, allEnforce  int
	dropsYear, takesYearBack int
	papers                   []*paper
	files                    []*paper // of an unknown format
}

// paper is a numbered document, with all that was sent of it and all that its consumer has.
type paper struct {
	*tenant
	id         string
	write      writer
	money      bool
	unknown    bool // it is a file without a number
	reminded   bool // its row has key version 7; in an older one, a mail's text counts
	copies     []*arrival
	deliveries []delivery
	rejected   []delivery
	told       []string
}

// arrival is one copy. The value of an invoice stands for its bank account.
type arrival struct {
	*kgo.Record
	of       *paper
	flow     string
	purpose  purpose
	value    int
	transfer int               // the AS4 ID of an unknown file
	routine  bool              // it must not need a person
	open     bool              // it has a review item
	output   map[string]string // its headers
}

func drawTenant(seed uint64) *tenant {
	random := rand.New(rand.NewPCG(seed, 6))
	n := &tenant{random: random, seed: seed, name: fmt.Sprint("t", seed), imports: random.IntN(3) > 0, dropsYear: 1 + random.IntN(rounds)}
	if n.takesYearBack = n.dropsYear + 1 + random.IntN(rounds); random.IntN(4) > 0 {
		n.as2Enforces = 1 + random.IntN(3)
		n.allEnforce = n.as2Enforces + random.IntN(3)
	}
	return n
}

func (n *tenant) observes(flow string, round int) bool {
	return round < n.as2Enforces || flow != "as2" && round < n.allEnforce
}

func (n *tenant) rules(round int) (text string) {
	for _, flow := range lifeFlows {
		if n.observes(flow, round) {
			text += fmt.Sprintf("- {match: '%s:%s', mode: observe}\n", n.name, flow)
		}
	}
	if n.dropsYear <= round && round < n.takesYearBack {
		text += fmt.Sprintf("- {match: '%s:*', invoice_date: none}\n", n.name)
	}
	return text
}

func invoiceTo(id string, _ purpose, account int, e envelope) []byte {
	means := fmt.Sprintf("<a:PaymentMeans><a:PayeeFinancialAccount><b:ID>DE%020d</b:ID></a:PayeeFinancialAccount></a:PaymentMeans>", account)
	issued := fmt.Sprintf("</b:IssueDate><b:IssueTime>08:%02d:00Z</b:IssueTime>", e.minute%60)
	return []byte(strings.NewReplacer("<a:LegalMonetaryTotal>", means+"<a:LegalMonetaryTotal>", "</b:IssueDate>", issued).Replace(string(peppolInvoice(id, 119, e))))
}

// drawRound adds documents, and copies of the known ones.
func (n *tenant) drawRound() (all []*arrival) {
	for _, kind := range []int{0, 1 + n.random.IntN(3), 2 + n.random.IntN(2)} {
		p := &paper{tenant: n, id: fmt.Sprint("D1-", len(n.papers)), write: []writer{invoiceTo, payment, purchaseOrders, ordersAndChanges}[kind], money: kind < 2}
		p.reminded = n.opensTar
		n.papers, all = append(n.papers, p), append(all, p.add(original, 20, true))
	}
	for _, p := range n.papers {
		for n.random.IntN(5) < 2 {
			all = append(all, p.drawCopy())
		}
	}
	return all
}

func (p *paper) drawCopy() *arrival {
	last := slices.MaxFunc(p.copies, func(a, b *arrival) int { return a.value - b.value })
	switch n := p.random.IntN(6); {
	case n < 2: // in a new envelope
		return p.add(last.purpose, last.value, last.routine)
	case n == 2: // byte for byte, which may be an outdated version
		old := p.copies[p.random.IntN(len(p.copies))]
		again := p.add(old.purpose, old.value, old.routine && old.value == last.value)
		again.Value = old.Value
		return again
	case n == 3 || p.money:
		return p.add(original, last.value+1, false)
	}
	return p.add(amendment+purpose(p.random.IntN(2)), last.value+1, true)
}

func (p *paper) add(why purpose, value int, routine bool) *arrival {
	a := &arrival{of: p, flow: lifeFlows[p.random.IntN(len(lifeFlows))], purpose: why, value: value, routine: routine}
	a.Record = &kgo.Record{Key: []byte(p.name + ":" + a.flow), Value: p.write(p.id, why, value, envelope{control: p.nextControl(), minute: p.nextMinute()})}
	if p.wraps {
		a.Value = []byte(p.wrapped(len(p.papers)+len(p.copies), string(a.Value)))
	}
	p.copies = append(p.copies, a)
	return a
}

// wrapped leaves half of the copies bare. Its AS4 IDs repeat, which must not matter.
func (p *paper) wrapped(n int, document string) string {
	if p.opensTar {
		switch n % 16 {
		case 8:
			return testwrap.Gzip(n, testwrap.Tar(n, document))
		case 9:
			return testwrap.Compressed(n, document)
		}
	}
	if p.reminded && n%16 == 11 {
		return testwrap.Mail(n, fmt.Sprint("Reminder ", n), document)
	}

	switch n % 8 {
	case 0:
		return testwrap.ZIP(n, document)
	case 1:
		return testwrap.AS4(n, document)
	case 3:
		return testwrap.Mail(n, "", testwrap.ZIP(n, document))
	case 6:
		return testwrap.AS4(n, testwrap.ZIP(n, testwrap.Gzip(n, document)))
	}
	return document
}

// livesGoneWrong runs the lives of all seeds, and returns the broken laws by name. The program at
// path runs the first rounds, and this one the others.
func livesGoneWrong(t *testing.T, path string, olderRounds int, prepare ...func(*lifeHub)) map[string][]string {
	t.Helper()
	found := map[string][]string{}
	for first, end := *firstSeed, *firstSeed+*seeds; first < end; first += tenantsPerHub {
		t.Run(fmt.Sprint("from seed ", first), func(t *testing.T) {
			random := rand.New(rand.NewPCG(first, 7))
			h := &lifeHub{t: t, olderRounds: olderRounds, vanJoins: 1 + random.IntN(rounds-3), found: found}
			for seed := first; seed < min(first+tenantsPerHub, end); seed++ {
				h.tenants = append(h.tenants, drawTenant(seed))
			}
			for _, change := range prepare {
				change(h)
			}
			restore := 2 + random.IntN(rounds-3)
			h.live(path, random.IntN(restore), restore)
		})
	}
	for law, all := range found {
		t.Logf("%d times %s, as in %s", len(all), law, slices.MinFunc(all, func(a, b string) int { return len(a) - len(b) }))
	}
	return found
}

//suite:full
func TestAHubKeepsItsMemoryThroughItsLife(t *testing.T) {
	t.Parallel()
	path, err := program.Path()
	require.NoError(t, err)
	require.Zero(t, len(livesGoneWrong(t, path, 0))) //nolint:testifylint // Empty would print all
}
