package consumer

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// purpose is what a version says of itself.
type purpose int

const (
	original purpose = iota
	amendment
	cancellation // its value is 0
)

func (p purpose) x12() string     { return [...]string{"00", "05", "01"}[p] }
func (p purpose) edifact() string { return [...]string{"9", "5", "1"}[p] }

type writer func(id string, p purpose, value int, e envelope) []byte

func edifact(kind string, e envelope, body ...string) []byte {
	return fmt.Appendf(nil, "UNB+UNOC:3+ALPHA+HUB+261201:%s+%d'UNH+1+%s:D:96A:UN'%s'UNT+%d+1'UNZ+1+%[2]d'", e.time(), e.control, kind, strings.Join(body, "'"), len(body)+2)
}

func message(kind, code string) writer {
	return func(id string, p purpose, value int, e envelope) []byte {
		return edifact(kind, e, "BGM+"+code+"+"+id+"+"+p.edifact(), "NAD+BY+41", "NAD+SU+42", fmt.Sprint("QTY+21:", value))
	}
}

func ordersAndChanges(id string, p purpose, value int, e envelope) []byte {
	if p == original {
		return message("ORDERS", "220")(id, p, value, e)
	}
	return edifact("ORDCHG", e, fmt.Sprintf("BGM+230+%s.%d+%s", id, value, p.edifact()), "RFF+ON:"+id, "NAD+BY+41", fmt.Sprint("QTY+21:", value))
}

func purchaseOrders(id string, p purpose, value int, e envelope) []byte {
	if p == original {
		return x12("PO", "850", e, "BEG*00*SA*"+id+"**20261201", fmt.Sprint("PO1*1*", value))
	}
	return x12("PC", "860", e, "BCH*"+p.x12()+"*SA*"+id+"***20261201", fmt.Sprint("POC*1*CA*", value))
}

func payment(id string, _ purpose, amount int, e envelope) []byte { return x12Payment(id, amount, e) }

func claims(id string, _ purpose, amount int, e envelope) []byte {
	return x12("HC", "837", e, "BHT*0019*00*"+id+"*20261201*"+e.time(), fmt.Sprint("CLM*", id, "*", amount))
}

// lifecycle builds one story.
type lifecycle struct {
	story
	*partner

	write writer
}

func (l *lifecycle) add(what string, p purpose, value int, duplicate bool) *kgo.Record {
	e := envelope{control: l.nextControl(), minute: l.nextMinute()}
	r := &kgo.Record{Key: []byte(reviewed), Value: l.write(l.id, p, value, e)}
	l.records = append(l.records, sent{r, fmt.Sprintf("%s %d", what, value), duplicate})
	return r
}

// usual sends what needs no review, and sometimes a copy in a new envelope.
func (l *lifecycle) usual(what string, p purpose, value int) {
	if l.routine = append(l.routine, l.add(what, p, value, false)); l.random.IntN(2) == 0 {
		l.routine = append(l.routine, l.add("renumbers", p, value, true))
	}
}

func (l *lifecycle) versions() {
	l.usual("orders", original, 20)
	for n := range l.random.IntN(4) {
		l.usual("changes", amendment, 30+n)
	}
	if l.random.IntN(2) == 0 {
		if l.usual("cancels", cancellation, 0); l.random.IntN(2) == 0 {
			l.add("orders again", original, 20, false)
		}
	}
}

func (l *lifecycle) money() {
	if l.usual("bills", original, 20); l.random.IntN(2) == 0 {
		l.add("forges", amendment, 90, true)
	}
}

func (l *lifecycle) once() {
	for n := range 1 + l.random.IntN(3) {
		l.usual("claims", original, 20+n)
	}
}

func (l *lifecycle) states() {
	for range 2 + l.random.IntN(4) {
		l.usual("reports", original, 1+l.random.IntN(3))
	}
}

// drawLifecycles draws stories for each class of documents.
func drawLifecycles(seed uint64) (stories []story) {
	p := &partner{random: rand.New(rand.NewPCG(seed, 4)), control: int(seed%100_000)*10_000 + 5_000}
	for _, class := range []struct {
		name    string
		tell    func(*lifecycle)
		writers []writer
	}{
		{"versions", (*lifecycle).versions, []writer{purchaseOrders, ordersAndChanges, message("DESADV", "351"), message("IFTMIN", "610")}},
		{"money", (*lifecycle).money, []writer{payment, message("INVOIC", "380")}},
		{"once", (*lifecycle).once, []writer{claims, message("RECADV", "632")}},
		{"state", (*lifecycle).states, []writer{message("DELFOR", "241"), message("INVRPT", "35")}},
	} {
		for _, write := range class.writers {
			l := lifecycle{story{kind: class.name, id: fmt.Sprintf("%s-%d-%d", class.name, seed, len(stories))}, p, write}
			class.tell(&l)
			stories = append(stories, l.story)
		}
	}
	return stories
}
