package consumer

import (
	"fmt"
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The scopes of the documents, one for each way to treat DRIFT that promises the law.
const (
	reviewed = "hub:review"
	passed   = "hub:pass"
)

// kind is a type of document, and what its sender may do with it.
type kind struct {
	name  string
	write func(id string, value int, e envelope) []byte
	// next returns the value of a further version after the earlier ones. Nil allows none.
	next func(random *rand.Rand, earlier []int) int
	// recurs means that an equal body under a new control number is meant as another message.
	recurs bool
	faulty bool
}

// anyOfThree often returns to an earlier value.
func anyOfThree(random *rand.Rand, earlier []int) int {
	return (earlier[len(earlier)-1]/10+random.IntN(2))%3*10 + 10
}

// higher never returns: an invoice has no control number to tell that from a late resend.
func higher(_ *rand.Rand, earlier []int) int { return earlier[len(earlier)-1] + 10 }

func same(_ *rand.Rand, earlier []int) int { return earlier[0] }

var kinds = []kind{
	{name: "order", write: x12Order, next: anyOfThree},
	{name: "order", write: edifactOrder, next: anyOfThree},
	{name: "repair", write: x12Order, next: anyOfThree, faulty: true},
	{name: "repair", write: edifactOrder, next: anyOfThree, faulty: true},
	{name: "invoice", write: peppolInvoice, next: higher, faulty: true},
	{name: "payment", write: x12Payment, faulty: true},
	{name: "inquiry", write: x12Inquiry, next: same, recurs: true},
}

// version is a document as its sender first sent it.
type version struct {
	value int
	envelope
}

// partner draws stories. Its control numbers and times only grow.
type partner struct {
	random          *rand.Rand
	control, minute int
}

func drawDocuments(seed uint64) (stories []story) {
	p := partner{random: rand.New(rand.NewPCG(seed, 1)), control: int(seed%100_000) * 10_000}
	for _, scope := range []string{reviewed, passed} {
		for _, k := range kinds {
			for range 3 {
				stories = append(stories, p.draw(k, scope, fmt.Sprintf("%s-%d-%d", k.name, seed, len(stories))))
			}
		}
	}
	return stories
}

func (p *partner) draw(k kind, scope, id string) story {
	s := story{kind: k.name, id: id}
	send := func(what string, v version, duplicate bool) {
		record := &kgo.Record{Key: []byte(scope), Value: k.write(id, v.value, v.envelope)}
		s.records = append(s.records, sent{record, fmt.Sprintf("%s %s %d #%d", scope, what, v.value, v.control), duplicate})
	}
	var values []int
	var versions []version
	for value := 20; ; value = k.next(p.random, values) {
		v := version{value, envelope{control: p.nextControl(), minute: p.nextMinute()}}
		if k.faulty && p.random.IntN(2) == 0 {
			v.fault = wrongCount + fault(p.random.IntN(2))
			send("faulty", v, false)
			if v.fault, v.minute = sound, p.nextMinute(); p.random.IntN(2) == 0 {
				v.control = p.nextControl()
			}
		}
		send("sends", v, false)
		values, versions = append(values, value), append(versions, v)
		for range p.random.IntN(3) {
			what, again := p.resend(k, versions)
			send(what, again, true)
		}
		if k.next == nil || len(values) == 5 || p.random.IntN(4) == 0 {
			return s
		}
	}
}

// resend draws a duplicate. Only the last version may get a new control number, because an
// earlier one would then be a change back.
func (p *partner) resend(k kind, versions []version) (string, version) {
	v := versions[p.random.IntN(len(versions))]
	switch n := p.random.IntN(3); {
	case n == 0:
		return "repeats", v
	case n == 1 || k.recurs:
		v.minute = p.nextMinute()
		return "restamps", v
	}
	v = versions[len(versions)-1]
	v.control, v.minute = p.nextControl(), p.nextMinute()
	return "renumbers", v
}

func (p *partner) nextControl() int {
	p.control++
	return p.control
}

func (p *partner) nextMinute() int {
	p.minute++
	return p.minute
}
